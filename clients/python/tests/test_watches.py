"""Watch resumption after a stream ends."""

from __future__ import annotations

import json
import threading
import unittest
from collections.abc import Iterable
from typing import Optional
from urllib.parse import parse_qs, urlsplit

import quorate
from fake import FakeMember, Received, Reply, problem
from members import WAIT_SECONDS, eventually


def event(kind: str, path: str, position: str, *, initial: bool = False, data: str = "") -> bytes:
    message = {"event": kind, "path": path, "pos": position, "version": 0, "etag": data, "data": data}
    if initial:
        message["initial"] = True
    return f"event: {kind}\nid: {position}\ndata: {json.dumps(message)}\n\n".encode()


def bookmark(position: str) -> bytes:
    return f'event: bookmark\nid: {position}\ndata: {{"pos":"{position}"}}\n\n'.encode()


class Streams:
    """Responds to each watch request with the next stream, and keeps the last one open."""

    def __init__(self, *streams: Optional[Iterable[bytes]]) -> None:
        self._streams = list(streams)
        self.requests: list[dict[str, list[str]]] = []
        self.end = threading.Event()

    def __call__(self, request: Received) -> Reply:
        self.requests.append(parse_qs(urlsplit(request.target).query))
        stream = self._streams.pop(0)
        return problem(410, "GONE") if stream is None else Reply(200, self._send(stream, not self._streams))

    def _send(self, stream: Iterable[bytes], last: bool) -> Iterable[bytes]:
        yield b": 0x5\n\n"
        yield from stream
        if last:
            self.end.wait(WAIT_SECONDS)


class WatchesTest(unittest.TestCase):
    def receive(self, streams: Streams, count: int, **options: bool) -> list[str]:
        with FakeMember(streams) as member:
            with quorate.connect(member.address).watch("/a", **options) as watch:  # type: ignore[arg-type]
                events = [watch.next(5) for _ in range(count)]
                streams.end.set()
        return [f"{each.kind} {each.path}" for each in events if each is not None]

    def test_watch_resumes_after_the_last_delivered_event(self) -> None:
        cut_off = event("changed", "/a", "0x7.0")[:-9]
        streams = Streams([event("created", "/a", "0x6.0"), cut_off], [event("changed", "/a", "0x7.0")])

        received = self.receive(streams, 2)

        self.assertEqual(received, ["created /a", "changed /a"])
        self.assertEqual([request.get("since") for request in streams.requests], [None, ["0x6.0"]])

    def test_watch_without_events_resumes_from_its_start_position(self) -> None:
        streams = Streams([], [bookmark("0x9")], [event("created", "/a", "0xa.0")])

        received = self.receive(streams, 1)

        self.assertEqual(received, ["created /a"])
        self.assertEqual([request.get("since") for request in streams.requests], [None, ["0x5"], ["0x9"]])

    def test_second_snapshot_delivers_only_the_differences(self) -> None:
        streams = Streams(
            [
                event("created", "/a", "0x5.1073741824", initial=True, data="same"),
                event("created", "/a/old", "0x5.1073741825", initial=True, data="1"),
                event("created", "/a/gone", "0x5.1073741826", initial=True, data="1"),
                bookmark("0x5"),
            ],
            None,
            [
                event("created", "/a", "0x99.1073741824", initial=True, data="same"),
                event("created", "/a/old", "0x99.1073741825", initial=True, data="2"),
                event("created", "/a/new", "0x99.1073741826", initial=True, data="1"),
                bookmark("0x99"),
            ],
        )

        received = self.receive(streams, 6, snapshot=True)

        self.assertEqual(received[:3], ["created /a", "created /a/old", "created /a/gone"])
        self.assertEqual(received[3:], ["changed /a/old", "created /a/new", "deleted /a/gone"])
        self.assertEqual([request.get("initial") for request in streams.requests], [["snapshot"]] * 3)
        self.assertEqual(["since" in request for request in streams.requests], [False, True, False])

    def test_cache_swaps_in_a_second_snapshot_only_when_it_is_complete(self) -> None:
        steps = [threading.Event(), threading.Event()]

        def first() -> Iterable[bytes]:
            yield event("created", "/a", "0x5.1073741824", initial=True, data="1")
            yield bookmark("0x5.1073741824")
            yield event("created", "/a/gone", "0x5.1073741825", initial=True)
            yield bookmark("0x5")
            steps[0].wait(WAIT_SECONDS)

        def second() -> Iterable[bytes]:
            yield event("created", "/a", "0x99.1073741824", initial=True, data="2")
            steps[1].wait(WAIT_SECONDS)
            yield bookmark("0x99")

        streams = Streams(first(), None, second())
        changes: list[str] = []
        with FakeMember(streams) as member, quorate.connect(member.address).cache("/a") as cache:
            self.assertEqual(list(cache), ["/a", "/a/gone"])
            cache.on_change(lambda change: changes.append(f"{change.kind} {change.path}"))
            steps[0].set()
            self.assertTrue(eventually(lambda: cache._replica.stream.position.startswith("0x99")))
            self.assertEqual((cache.find("/a"), changes), (("/a", b"1", 0), []))

            steps[1].set()

            self.assertTrue(eventually(lambda: changes == ["changed /a", "deleted /a/gone"]), changes)
            self.assertEqual((cache.find("/a"), cache.children("/a")), (("/a", b"2", 0), []))
            streams.end.set()

    def test_watch_fails_when_its_position_has_left_the_history(self) -> None:
        with FakeMember(Streams([event("created", "/a", "0x6.0")], None)) as member:
            with quorate.connect(member.address).watch("/a") as watch:
                self.assertIsNotNone(watch.next(5))
                with self.assertRaises(quorate.HistoryError):
                    watch.next(5)


if __name__ == "__main__":
    unittest.main()
