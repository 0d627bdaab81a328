"""Takes and workers in the block of a lock or leadership, and short takes."""

from __future__ import annotations

import asyncio
import contextlib
import threading
import unittest
from typing import Optional

import quorate
from fake import FakeMember, PausedClock, Received, Reply, problem
from members import WAIT_SECONDS, WithMembers


class FencedTakeTest(WithMembers):
    def force_release(self, path: str) -> None:
        with self.connect() as operator:
            operator.delete(f"{path}/{operator.children(path)[0]}")

    def test_worker_of_a_deposed_leader_ends_with_fenced_and_takes_no_item(self) -> None:
        queue, has_run = self.client.queue(self.path + "/jobs"), threading.Event()
        queue.put("job")

        with self.client.lead(self.path + "/leader") as leadership:
            self.force_release(leadership.path)
            with self.assertRaises(quorate.LostError) as raised:
                queue.work(lambda item: has_run.set(), stop=has_run)

            self.assertEqual((raised.exception.code, leadership.lost), ("FENCED", True))
        self.assertEqual((has_run.is_set(), queue.depth()), (False, 1))

    def test_waiting_worker_returns_after_a_release_or_close(self) -> None:
        for ending in ("release", "close"):
            client = self.connect()
            with self.subTest(ending), client.lock(self.path + "/lock") as lock:
                threading.Timer(0.2, lock.release if ending == "release" else client.close).start()

                client.queue(self.path + "/jobs").work(lambda item: None)

    def test_take_after_a_release_is_fenced(self) -> None:
        with self.client.lock(self.path + "/lock") as lock:
            lock.release()

            self.assertRaises(quorate.LostError, self.client.queue(self.path + "/jobs").take, 0)

    def test_task_that_outlives_its_block_takes_without_the_token(self) -> None:
        async def scenario(client: quorate.AsyncClient) -> None:
            queue = client.queue(self.path + "/jobs")
            async with client.lock(self.path + "/lock"):
                take = asyncio.ensure_future(queue.take(WAIT_SECONDS, lease=1))
                await queue.depth()

            await queue.put("job")

            item = await take
            self.assertEqual(item and item.text, "job")

        self.play(scenario)


class ShortTakeTest(unittest.TestCase):
    def test_take_tries_once_then_leaves_its_wait_to_the_member(self) -> None:
        def handler(request: Received) -> Reply:
            whole_seconds = request.headers.get("Prefer", "wait=0").split(",")[0].removeprefix("wait=")
            clock.elapsed += int(whole_seconds)  # the longest that the request may wait
            return Reply(204)

        for timeout, waits in (
            (0, [None]),
            (0.05, [None, "wait=1, wait-ms=50"]),
            (1.9996, [None, "wait=2"]),
            (12.7, [None, "wait=10", "wait=3, wait-ms=2700"]),
        ):
            with self.subTest(timeout), contextlib.ExitStack() as stack:
                clock, member = stack.enter_context(PausedClock()), stack.enter_context(FakeMember(handler))
                client = stack.enter_context(quorate.connect(member.address))

                self.assertIsNone(client.queue("/jobs").take(timeout))

                self.assertEqual([request.headers.get("Prefer") for request in member.requests], waits)

    def test_retry_waits_only_for_the_rest_unless_the_take_is_untimed(self) -> None:
        def handler(request: Received) -> Reply:
            if not waits and "Prefer" not in request.headers:
                return Reply(204)
            waits.append(request.headers.get("Prefer"))
            clock.elapsed += 6.5
            return problem(503, "CONNECTIONLOSS") if len(waits) <= 2 else problem(403, "NOAUTH")

        for timeout, expected in ((3600, ["wait=10", "wait=4, wait-ms=3500", None]), (None, ["wait=10"] * 3)):
            with self.subTest(timeout), contextlib.ExitStack() as stack:
                waits: list[Optional[str]] = []
                clock, member = stack.enter_context(PausedClock()), stack.enter_context(FakeMember(handler))
                client = stack.enter_context(quorate.connect(member.address, timeout=60))

                self.assertRaises(quorate.QuorateError, client.queue("/jobs").take, timeout)

                self.assertEqual(waits, expected)


if __name__ == "__main__":
    unittest.main()
