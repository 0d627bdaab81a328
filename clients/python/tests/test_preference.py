"""The option ``prefer``."""

from __future__ import annotations

import gc
import time
import unittest
import weakref
from collections.abc import Iterator
from unittest import mock

import quorate
from fake import FakeMember, Received, Reply, problem
from members import eventually
from quorate import _preference
from test_watches import bookmark, event

UNAVAILABLE = problem(503, "CONNECTIONLOSS")


def serve(request: Received, name: bytes) -> Reply:
    def stream() -> Iterator[bytes]:
        yield b": 0x5\n\n" + (b"" if "since=" in request.target else event("created", "/t", "0x5.1", initial=True))
        while True:
            yield bookmark("0x5")
            time.sleep(0.01)

    if request.target.startswith("/watch"):
        return Reply(200, stream())
    return Reply(200, b"" if request.method == "HEAD" else name, (("Quorate-Zxid", "0x5"), ("Quorate-Version", "0")))


def head(status: int, code: str) -> Reply:
    return Reply(status, b"", (("Quorate-Problem", f"{code}: because"),))


class PreferenceTest(unittest.TestCase):
    def setUp(self) -> None:
        self.is_up = True
        self.probe_reply = head(503, "CONNECTIONLOSS")
        for name in ("MIN_PROBE_INTERVAL_SECONDS", "MAX_PROBE_INTERVAL_SECONDS"):
            patch = mock.patch.object(_preference, name, 0.01)
            patch.start()
            self.addCleanup(patch.stop)
        self.near, self.far = FakeMember(self.serve_near), FakeMember(lambda request: serve(request, b"far"))
        self.addCleanup(self.near.__exit__)
        self.addCleanup(self.far.__exit__)
        self.client = quorate.connect(self.far.address, prefer=self.near.address)
        self.addCleanup(self.client.close)

    def serve_near(self, request: Received) -> Reply:
        if self.is_up:
            return serve(request, b"near")
        return self.probe_reply if request.method == "HEAD" else UNAVAILABLE

    def await_probes(self) -> None:
        count = len(self.near.requests)
        self.assertTrue(eventually(lambda: len(self.near.requests) >= count + 3))

    def test_client_starts_at_the_preferred_member_and_returns_after_its_recovery(self) -> None:
        self.assertEqual(self.client.get("/a").text, "near")
        self.is_up = False
        self.assertEqual(self.client.get("/a").text, "far")
        self.await_probes()
        self.assertEqual(self.client.get("/a").text, "far")
        self.assertEqual([request.method for request in self.near.requests].count("GET"), 2)

        self.is_up = True

        self.assertTrue(eventually(lambda: self.client.get("/a").text == "near"))

    def test_denial_is_a_recovery_unlike_overload_or_a_proxys_response(self) -> None:
        self.is_up = False
        self.client.get("/a")

        for self.probe_reply in (head(429, "THROTTLEDOP"), Reply(403), Reply(200)):
            self.await_probes()
            self.assertTrue(self.client._members.current == 0, self.probe_reply)
        self.probe_reply = head(403, "NOAUTH")

        self.assertTrue(eventually(lambda: self.client._members.current == 1))

    def test_cache_returns_from_its_position_and_stays_current(self) -> None:
        self.is_up = False
        changes: list[bool] = []
        cache = self.client.cache("/t")
        cache.on_current(changes.append)

        self.is_up = True

        self.assertTrue(eventually(lambda: cache._replica.stream._member == 1))
        self.assertIn("since=0x5", self.near.requests[-1].target)
        self.assertEqual((changes, cache.current), ([], True))

    def test_probes_do_not_retain_a_dropped_client(self) -> None:
        self.is_up = False
        client = quorate.connect(self.far.address, prefer=self.near.address)
        client.get("/a")
        members = weakref.ref(client._members)

        del client

        self.assertTrue(eventually(lambda: gc.collect() >= 0 and members() is None))

    def test_preferred_address_joins_the_list_once(self) -> None:
        for addresses, expected in (((), ["http://b:1"]), (("a:1,http://b:1/",), ["http://a:1", "http://b:1"])):
            with quorate.connect(*addresses, prefer="b:1") as client:
                self.assertEqual(client._members.addresses, expected)

    def test_list_of_preferred_addresses_is_rejected(self) -> None:
        with self.assertRaisesRegex(ValueError, "one member"):
            quorate.connect(prefer="http://a:1,http://b:1")
