"""A cache whose updater has stopped, as in a forked child or a paused process."""

from __future__ import annotations

import threading
import unittest
from collections.abc import Iterator

import quorate
from fake import FakeMember, PausedClock, Reply
from members import WAIT_SECONDS
from quorate._events import IDLE_TIMEOUT_SECONDS
from test_watches import bookmark, event


class CacheProgressTest(unittest.TestCase):
    def test_cache_without_progress_is_not_current(self) -> None:
        ended = threading.Event()
        self.addCleanup(ended.set)

        def stream() -> Iterator[bytes]:
            yield b": 0x5\n\n" + event("created", "/t", "0x5.1", initial=True) + bookmark("0x5")
            ended.wait(WAIT_SECONDS)

        with PausedClock() as clock, FakeMember(lambda _: Reply(200, stream())) as member:
            with quorate.connect(member.address) as client, client.cache("/t") as cache:
                self.assertTrue(cache.current)

                clock.elapsed = IDLE_TIMEOUT_SECONDS + 1

                self.assertFalse(cache.current)
