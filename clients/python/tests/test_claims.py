"""``acquire`` fences its thread or task until the release."""

from __future__ import annotations

import asyncio
import contextlib
import importlib.util
import os
import subprocess
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Optional

import quorate
from fake import FakeMember, Received, Reply, document
from members import WAIT_SECONDS, eventually
from test_holds import Cluster

TOKEN = "/r@0x2a"

GEVENT_APPLICATION = """
from gevent import monkey; monkey.patch_all()
import gevent, quorate, sys
client = quorate.connect(sys.argv[1])
lock = client.lock("/r")
lock.acquire()
client.set("/a", "holder")
gevent.spawn(client.set, "/a", "another greenlet").get()
gevent.spawn(lock.release).get()
client.set("/a", "released")
client.close()
"""


class ClaimsTest(unittest.TestCase):
    def setUp(self) -> None:
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.cluster = Cluster(600_000)
        self.member = stack.enter_context(FakeMember(self.serve))
        self.other = stack.enter_context(ThreadPoolExecutor(1))
        self.client = stack.enter_context(quorate.connect(self.member.address))
        self.lock = self.client.lock("/r")

    def serve(self, request: Received) -> Optional[Reply]:
        return Reply(204) if request.target.startswith("/queues") else self.cluster(request)

    def tokens(self, resource: str = "/znodes") -> list[Optional[str]]:
        return [one.headers.get("Quorate-Holding") for one in self.member.requests if one.target.startswith(resource)]

    def write(self) -> None:
        self.client.set("/a", "x")

    def acquire_and_lose(self) -> None:
        self.lock.acquire()
        self.cluster.rejection = document(412, code="FENCED", fence="0x2a")
        self.assertRaises(quorate.LostError, self.write)
        self.cluster.rejection, self.cluster.fence = None, "0x30"

    def test_only_the_acquiring_thread_is_fenced_until_the_release(self) -> None:
        self.lock.acquire()
        self.write()
        self.other.submit(self.write).result()
        self.lock.release()
        self.write()

        self.assertEqual(self.tokens(), [TOKEN, None, None])

    def test_former_holder_cannot_write_until_its_release(self) -> None:
        self.acquire_and_lose()

        self.assertRaises(quorate.LostError, self.write)
        self.assertRaises(quorate.LostError, self.client.queue("/q").work, print)
        self.lock.release()
        self.write()

        self.assertEqual(self.tokens(), [TOKEN, None])

    def test_release_by_another_thread_ends_the_fencing(self) -> None:
        self.lock.acquire()
        self.other.submit(self.lock.release).result()
        self.write()
        self.acquire_and_lose()
        self.other.submit(self.lock.release).result()
        self.write()

        self.assertEqual(self.tokens(), [None, TOKEN, None])

    def test_release_by_a_loss_listener_leaves_the_holder_fenced(self) -> None:
        released = threading.Event()

        def release() -> None:
            self.lock.release()
            released.set()

        self.lock.when_lost(release)
        self.acquire_and_lose()

        self.assertTrue(released.wait(WAIT_SECONDS))
        self.assertRaises(quorate.LostError, self.write)

    def test_former_holder_does_not_release_its_successor(self) -> None:
        released = threading.Event()

        def release() -> None:
            self.lock.release()
            released.set()

        self.lock.when_lost(release)
        self.acquire_and_lose()
        self.assertTrue(released.wait(WAIT_SECONDS))
        self.other.submit(self.lock.acquire).result()

        self.lock.release()
        self.write()
        self.other.submit(self.write).result()

        self.assertEqual(self.tokens(), [TOKEN, None, "/r@0x30"])

    def test_new_object_for_a_lost_lock_replaces_its_token(self) -> None:
        self.acquire_and_lose()

        with self.client.lock("/r"):
            self.write()
        again = self.client.lock("/r")
        again.acquire()
        self.write()
        again.release()
        self.write()

        self.assertEqual(self.tokens(), [TOKEN, "/r@0x30", "/r@0x30", None])

    def test_failed_acquisition_leaves_a_former_holder_fenced(self) -> None:
        self.acquire_and_lose()
        given_up = threading.Event()
        given_up.set()

        self.assertFalse(self.lock.acquire_unless(given_up))
        self.assertRaises(quorate.LostError, self.write)

    def test_worker_returns_after_a_release_by_another_thread(self) -> None:
        self.other.submit(self.lock.acquire).result()
        worker = self.other.submit(self.client.queue("/q").work, print)
        self.assertTrue(eventually(lambda: bool(self.tokens("/queues"))))

        self.lock.release()

        worker.result(WAIT_SECONDS)
        self.assertEqual(set(self.tokens("/queues")), {TOKEN})

    def test_task_is_fenced_although_another_task_runs_its_acquire(self) -> None:
        async def scenario() -> None:
            async with await quorate.connect_async(self.member.address) as client:
                lock, is_held = client.lock("/r"), asyncio.Event()

                async def unrelated() -> None:
                    await is_held.wait()
                    await client.set("/a", "x")

                earlier_task = asyncio.create_task(unrelated())
                await asyncio.wait_for(lock.acquire(), WAIT_SECONDS)
                await client.set("/a", "x")
                await asyncio.create_task(client.set("/a", "x"))
                is_held.set()
                await earlier_task
                await asyncio.shield(lock.release())
                await client.set("/a", "x")

        asyncio.run(scenario())

        self.assertEqual(self.tokens(), [TOKEN, TOKEN, None, None])

    @unittest.skipIf(importlib.util.find_spec("gevent") is None, "requires gevent")
    def test_only_the_acquiring_greenlet_is_fenced(self) -> None:
        command = [sys.executable, "-W", "ignore", "-c", GEVENT_APPLICATION, self.member.address]

        subprocess.run(command, env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}, check=True)

        self.assertEqual(self.tokens(), [TOKEN, None, None])
