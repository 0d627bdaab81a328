"""A signal handler may interrupt a call at any line, use the client, and wait for the background loop."""

from __future__ import annotations

import itertools
import os
import sys
import threading
import unittest
from types import FrameType
from typing import Any, Callable
from unittest import mock

import quorate
from fake import FakeMember, Reply
from members import WAIT_SECONDS, WithMembers, eventually
from quorate import _cache
from quorate._keys import MAX_IN_FLIGHT, Key, Keys
from quorate._runtime import BlockingCall, run, spawn
from quorate._state import ConnectionState, State


def interrupt(action: Callable[[], object], handler: Callable[[], object], line: int) -> bool:
    """Calls ``handler`` before the line of ``action`` with this index. Returns false if it has fewer lines."""
    lines = itertools.count()

    def trace(frame: FrameType, event: str, argument: object) -> Any:
        if event == "line" and next(lines) == line:
            handler()
        return trace

    previous = sys.gettrace()
    sys.settrace(trace)
    try:
        action()
    finally:
        sys.settrace(previous)
    return next(lines) > line


def in_background(action: Callable[[], object]) -> None:
    async def work() -> None:
        action()
        succeeded.set()

    succeeded = threading.Event()
    spawn(work())
    assert succeeded.wait(WAIT_SECONDS), "the background loop is blocked"


class InterruptionTest(unittest.TestCase):
    def test_keys_are_unique_and_list_every_open_write(self) -> None:
        def take() -> None:
            earlier = list(unfinished)
            key = keys.take()
            listed = {key.number - int(distance, 16) for distance in key.text.split(".")[3].split("-") if distance}
            self.assertLess(len(listed), MAX_IN_FLIGHT)
            still_open = {one.number for one in earlier if one.client is key.client and one in unfinished}
            self.assertLessEqual(still_open, listed)
            self.assertNotIn((key.client, key.number), issued)
            issued.add((key.client, key.number))
            unfinished.append(key)

        def write() -> None:
            take()
            keys.finish(unfinished.pop(0))

        def write_in_both_threads() -> None:
            write()
            in_background(write)

        for count in (1, MAX_IN_FLIGHT - 1, MAX_IN_FLIGHT):
            for line in itertools.count():
                keys, unfinished, issued = Keys(), list[Key](), set[object]()
                for _ in range(count):
                    take()

                if not interrupt(write, write_in_both_threads, line):
                    break

                while unfinished:
                    keys.finish(unfinished.pop())
                self.assertEqual(keys.take().client.rank, 0)

    def test_interrupted_writes_reuse_their_client_ids(self) -> None:
        def write() -> None:
            key = keys.take()
            clients.add(key.client)
            keys.finish(key)

        keys, clients = Keys(), set[object]()
        for line in range(100):
            interrupt(write, write, line)

        self.assertLessEqual(len(clients), 2)

    def test_closed_state_is_final_and_reported_last(self) -> None:
        def close() -> None:
            in_background(lambda: state.change("closed"))
            self.assertEqual(state.current, "closed")

        def call(job: Callable[[], object]) -> None:
            job()

        for line in itertools.count():
            state, seen = ConnectionState(["a"]), list[State]()
            state.listen(seen.append, call)

            if not interrupt(lambda: state.change("connected"), close, line):
                break

            self.assertEqual(state.current, "closed")
            self.assertIn(seen, (["closed"], ["connected", "closed"]))

    def test_child_reports_states_if_it_was_forked_during_a_dispatch(self) -> None:
        def dispatch(job: Callable[[], object]) -> None:
            job()
            if seen == ["connected"]:
                with mock.patch.object(os, "getpid", lambda: -1):
                    state.change("closed")
                seen_by_child.extend(seen)

        state, seen, seen_by_child = ConnectionState(["a"]), list[State](), list[State]()
        state.listen(seen.append, dispatch)

        state.change("connected")

        self.assertEqual(seen_by_child, ["connected", "closed"])

    def test_handler_gets_a_token(self) -> None:
        def get() -> None:
            self.assertEqual(run(token(WAIT_SECONDS)), "token")

        token = BlockingCall("quorate-auth", lambda: "token")
        get()
        for line in itertools.count():
            if not interrupt(get, get, line):
                break

    def test_handler_closes_the_client_during_a_write(self) -> None:
        def write() -> None:
            try:
                client.request("POST", "/txn")
            except quorate.QuorateError as e:
                self.assertEqual(e.code, "CLOSED")

        def close() -> None:
            in_background(client._members.keys.take)
            client.close()

        with FakeMember(lambda _: Reply(204)) as member:
            for line in itertools.count():
                with quorate.connect(member.address) as client:
                    if not interrupt(write, close, line):
                        break


class InterruptedCacheReadTest(WithMembers):
    def test_reader_does_not_block_the_background_loop(self) -> None:
        self.client.set(self.path, "old")
        with self.client.cache(self.path) as cache:
            with _cache._lock:
                self.client.set(self.path, "new")
                self.assertTrue(eventually(lambda: cache._replica._pending))
                in_background(lambda: None)

            self.assertTrue(eventually(lambda: cache.all()[self.path].data == b"new"))


if __name__ == "__main__":
    unittest.main()
