"""The option ``reads``: the consistency of the application's znode reads. See clients/RULES.md."""

from __future__ import annotations

import re
from collections.abc import Awaitable
from typing import Callable, Literal, get_args

from ._errors import NoNodeError, QuorateError
from ._messages import Request, Response
from ._runtime import Deadline

MAX_SESSION_READ_SECONDS = 30.0

Reads = Literal["linearizable", "session", "local"]
Send = Callable[[Request, float], Awaitable[Response]]

_ZXID = re.compile("0x[0-9a-f]+")


class _HighestZxid:
    """Thread-safe without a lock, which a fork or a signal handler could find held."""

    def __init__(self) -> None:
        self._zxids = {0}

    @property
    def value(self) -> int:
        return max(self._zxids.copy())

    def add(self, zxid: int) -> None:
        if zxid not in self._zxids:
            self._zxids.add(zxid)
            self._zxids.difference_update(sorted(self._zxids.copy())[:-1])


class ReadPolicy:
    """Sends reads at the client's level, and tracks the highest zxid that the client has seen. Thread-safe."""

    def __init__(self, level: Reads) -> None:
        if level not in get_args(Reads):
            raise ValueError(f"reads must be 'linearizable', 'session' or 'local', not {level!r}")
        self.allows_stale_reads = level != "linearizable"
        self._level = level
        self._min_zxid = _HighestZxid()
        self._replacements: set[_HighestZxid] = set()  # for each linearizable fallback in flight, since it began

    def observe(self, position: str) -> None:
        """Records the zxid of a response, or the position of an event."""
        if self._level == "session" and (match := _ZXID.match(position)):
            # In this order, so that a replacement that is being installed gets the zxid.
            for highest in (*self._replacements.copy(), self._min_zxid):
                highest.add(int(match[0], 16))

    async def read(self, send: Send, request: Request, timeout: float) -> Response:
        if self._level == "linearizable":
            return await send(request, timeout)
        if self._level == "local":
            return await send(request.with_parameter("consistency=local"), timeout)
        deadline = Deadline(timeout)
        headers = [*request.headers, ("Quorate-Min-Zxid", hex(self._min_zxid.value))]
        in_session = request.with_parameter("consistency=session")._replace(headers=headers)
        try:
            return await send(in_session, min(timeout / 2, MAX_SESSION_READ_SECONDS))
        except QuorateError as e:
            if e.code != "CONNECTIONLOSS":
                raise
        return await self._read_and_replace_min_zxid(send, request, deadline.left)

    async def _read_and_replace_min_zxid(self, send: Send, request: Request, timeout: float) -> Response:
        """Reads linearizably, because a replaced cluster may never reach the zxid.

        That read includes all that the client has seen of the present cluster, so only later zxids are still needed.
        """
        replacement = _HighestZxid()
        self._replacements.add(replacement)
        try:
            response = await send(request, timeout)
        except NoNodeError:
            self._min_zxid = replacement
            raise
        else:
            self._min_zxid = replacement
            return response
        finally:
            self._replacements.discard(replacement)
