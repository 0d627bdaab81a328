"""Provokes the messages that the release's libraries and CLI parse, which no generated request reaches."""

import time
from typing import Any

from comparison import PINNED_CASE
from member import TIMEOUT_S, Member


def record(member: Member) -> dict[str, Any]:
    session = member.require("POST", "/sessions", {"timeout": "4s"}).json()["id"]
    member.require("PUT", "/znodes/pinned", "")
    creations = {"then": [{"create": f"/pinned/{i:0200}"} for i in range(100)]}
    too_large = member.send("POST", "/txn", creations, {"Idempotency-Key": "pinned"})
    fenced = member.send("PUT", "/znodes/pinned", "", {"Quorate-Holding": "/pinned@0x2a"})
    body = {"tooLarge": too_large.json(), "fenced": fenced.json(), "expired": await_expiry(member, session)}
    return {PINNED_CASE: {"status": 200, "body": body}}


def await_expiry(member: Member, session: str) -> Any:
    deadline = time.monotonic() + TIMEOUT_S
    while time.monotonic() < deadline:
        for ended in member.require("GET", "/sessions").json()["ended"]:
            if ended["id"] == session:
                return ended
        time.sleep(0.5)
    raise RuntimeError(f"session {session} did not expire")
