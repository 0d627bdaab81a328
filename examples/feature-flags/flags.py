#!/usr/bin/env python3
"""Feature flags with a gradual rollout: /flags/NAME has the percentage of users for whom the flag is on.

The arguments are the members' addresses. Commands come from standard input.
"""

import hashlib
import sys
from typing import Optional

import quorate


def percentage(znode: Optional[quorate.Znode]) -> int:
    """An absent or malformed flag is off."""
    data = znode.data.strip() if znode else b""
    return int(data) if data.isdigit() else 0


class Flags:
    def __init__(self, q: quorate.Client) -> None:
        self._q = q
        self._cache = q.cache("/flags")

    def is_on(self, flag: str, user: str) -> bool:
        """Sends no request, so it also works during an outage. A user stays in as the rollout grows."""
        digest = hashlib.sha256(f"{flag}/{user}".encode()).digest()
        return int.from_bytes(digest[:4], "big") % 100 < percentage(self._cache.find(f"/flags/{flag}"))

    def widen(self, flag: str, points: int) -> None:
        """Loses no concurrent change. Afterwards, `is_on` uses the new percentage."""
        self._q.update(f"/flags/{flag}", lambda znode: str(min(100, percentage(znode) + points)))
        self._cache.sync()

    def latest(self, flag: str) -> int:
        """Includes every change that any client has made before the call."""
        self._cache.sync()
        return percentage(self._cache.find(f"/flags/{flag}"))


def run(flags: Flags, command: str = "", flag: str = "", argument: str = "", *_: str) -> str:
    if command == "check" and argument:
        return "on" if flags.is_on(flag, argument) else "off"
    if command == "widen" and argument.isdecimal():
        flags.widen(flag, int(argument))
        return "ok"
    if command == "show" and flag:
        return f"{flags.latest(flag)} %"
    return "commands: check FLAG USER, widen FLAG POINTS, show FLAG"


def main() -> None:
    with quorate.connect(*sys.argv[1:]) as q:
        flags = Flags(q)
        for line in sys.stdin:
            try:
                print(run(flags, *line.split()), flush=True)
            except quorate.QuorateError as e:
                print(f"{e.code} ({e.outcome}): {e}", flush=True)


if __name__ == "__main__":
    main()
