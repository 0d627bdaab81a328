"""A cache whose stream resumes on another cluster, or with other read access."""

from __future__ import annotations

import base64
import itertools
import json
import time
import unittest
from collections.abc import Iterator
from unittest import mock

import quorate
from fake import FakeMember, Received, Reply
from members import eventually
from quorate import _auth, _events
from test_watches import bookmark, event


class CacheOriginTest(unittest.TestCase):
    def check_reload(self, header: str) -> None:
        origins = ["first"]

        def respond(request: Received) -> Reply:
            name = origins[-1]
            snapshot = b"" if "since=" in request.target else event("created", "/t/" + name, "0x5.1", initial=True)
            return Reply(200, [b": 0x5\n\n", snapshot, bookmark("0x5")], ((header, name),))

        with FakeMember(respond) as member, quorate.connect(member.address) as client, client.cache("/t") as cache:
            origins.append("second")

            self.assertTrue(eventually(lambda: list(cache.all()) == ["/t/second"]))

    def test_other_cluster_reloads_the_cache(self) -> None:
        self.check_reload("Quorate-Cluster")

    def test_other_read_access_reloads_the_cache(self) -> None:
        self.check_reload("Quorate-Access")

    def test_new_token_with_the_same_access_keeps_the_cache_current(self) -> None:
        def stream(request: Received) -> Iterator[bytes]:
            yield b": 0x5\n\n"
            if "since=" not in request.target:
                yield event("created", "/t", "0x5.1", initial=True)
            while True:
                yield bookmark("0x5")
                time.sleep(0.01)

        tokens = map(str, itertools.count())
        changes: list[bool] = []
        with FakeMember(lambda request: Reply(200, stream(request) if "/watch" in request.target else b"")) as member:
            with quorate.connect(member.address, auth=lambda: next(tokens)) as client, client.cache("/t") as cache:
                cache.on_current(changes.append)

                with mock.patch.object(_auth, "TOKEN_CHECK_SECONDS", 0.02):
                    with mock.patch.object(_events, "TOKEN_CHECK_SECONDS", 0):
                        self.assertTrue(eventually(lambda: sum("since=0x5" in r.target for r in member.requests) > 2))

                self.assertEqual([], changes)

    def test_reissued_jwt_supersedes_only_with_other_claims(self) -> None:
        def jwt(expiry: int, group: str) -> str:
            payload = json.dumps({"exp": expiry, "groups": [group]}).encode()
            return f"h.{base64.urlsafe_b64encode(payload).decode().rstrip('=')}.s"

        authorization = _auth.Authorization(mock.AsyncMock(), "")
        with mock.patch.object(authorization, "_latest", jwt(2, "a")):
            with mock.patch.object(_auth, "TOKEN_CHECK_SECONDS", float("inf")):
                self.assertFalse(authorization.is_superseded(jwt(1, "a")))
                self.assertTrue(authorization.is_superseded(jwt(2, "b")))
                self.assertTrue(authorization.is_superseded("a.b.c"))

    def test_new_token_does_not_interrupt_a_snapshot(self) -> None:
        def stream(request: Received) -> Iterator[bytes]:
            yield b": 0x5\n\n"
            if "since=" not in request.target:
                yield event("created", "/t", "0x5.1", initial=True) + bookmark("0x5.1")
            yield bookmark("0x5")

        with FakeMember(lambda request: Reply(200, stream(request) if "/watch" in request.target else b"")) as member:
            with mock.patch.object(_auth.Authorization, "is_superseded", return_value=True):
                with mock.patch.object(_events, "TOKEN_CHECK_SECONDS", 0):
                    with quorate.connect(member.address) as client, client.cache("/t"):
                        self.assertFalse(any("since=0x5.1" in request.target for request in member.requests))
