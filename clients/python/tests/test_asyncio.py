"""Behaviour specific to asyncio: threads, cancellation, and tasks that inherit a context."""

from __future__ import annotations

import asyncio
import select
import socket
import threading
import time
import unittest
from typing import Optional

import quorate
from fake import FakeMember, Received, Reply
from members import MEMBERS, WAIT_SECONDS, WithMembers


class AsyncioTest(WithMembers):
    def test_waiting_calls_need_no_threads(self) -> None:
        async def work(client: quorate.AsyncClient) -> None:
            async with client.lock(self.path):
                before = threading.active_count()
                waiters = [asyncio.ensure_future(client.lock(self.path).acquire()) for _ in range(20)]
                while len(await client.children(self.path)) < 21:
                    await asyncio.sleep(0.02)

                self.assertLessEqual(threading.active_count(), before + 1)  # one resolves the host name

                for waiter in waiters:
                    waiter.cancel()

        self.play(work)

    def test_blocked_event_loop_keeps_its_lock(self) -> None:
        async def work(client: quorate.AsyncClient) -> None:
            async with client.lock(self.path, session=6) as lock:
                time.sleep(6.5)

                self.assertFalse(lock.lost)

        self.play(work)

    def test_client_works_in_a_second_event_loop(self) -> None:
        client = asyncio.run(quorate.connect_async(*MEMBERS))

        asyncio.run(client.set(self.path, "x"))

        self.assertEqual(asyncio.run(client.get(self.path)).text, "x")
        asyncio.run(client.close())

    def test_item_is_acknowledged_in_the_transaction_of_its_result(self) -> None:
        async def work(client: quorate.AsyncClient) -> None:
            queue = client.queue(self.path + "/mail")
            await queue.put("two pens")

            async with await queue.take() as item, client.transaction() as result:
                result.create(self.path + "/sent", item.data)
                result.done(item)

            self.assertEqual((await client.get(self.path + "/sent")).text, "two pens")
            self.assertEqual((await client.request("GET", "/queues", query={"path": queue.path})).json()["taken"], 0)

        self.play(work)

    def test_cancelled_worker_returns_its_item_immediately(self) -> None:
        async def work(client: quorate.AsyncClient) -> None:
            queue, begun = client.queue(self.path), asyncio.Event()
            await queue.put("x")

            async def task(item: quorate.AsyncItem) -> None:
                begun.set()
                await asyncio.Event().wait()

            worker = asyncio.ensure_future(queue.work(task))
            await begun.wait()
            worker.cancel()
            await asyncio.wait([worker])

            self.assertEqual(await queue.depth(), 1)

        self.play(work)

    def test_task_that_outlives_a_released_lock_writes_without_its_token(self) -> None:
        async def work(client: quorate.AsyncClient) -> None:
            released = asyncio.Event()
            async with client.lock(self.path + "/lock"):
                later = asyncio.ensure_future(self.write_after(released, client))
            released.set()

            self.assertEqual(await later, 0)

        self.play(work)

    def test_task_that_outlives_a_lost_lock_is_fenced(self) -> None:
        async def work(client: quorate.AsyncClient) -> None:
            released = asyncio.Event()
            async with client.lock(self.path + "/lock", session=6) as lock:
                later = asyncio.ensure_future(self.write_after(released, client))
                await client.delete(f"{lock.path}/{(await client.children(lock.path))[0]}")
                await lock.wait_lost()
            released.set()

            with self.assertRaises(quorate.LostError):
                await later
            await client.set(self.path + "/result", "outside the block")

        self.play(work)

    async def write_after(self, event: asyncio.Event, client: quorate.AsyncClient) -> int:
        await event.wait()
        return await client.set(self.path + "/result", "x")

    def test_listener_of_a_cache_runs_in_the_event_loop(self) -> None:
        async def work(client: quorate.AsyncClient) -> None:
            threads: asyncio.Queue[int] = asyncio.Queue()
            async with client.cache(self.path) as cache:
                cache.on_change(lambda event: threads.put_nowait(threading.get_ident()))
                await client.set(self.path, "x")

                self.assertEqual(await threads.get(), threading.get_ident())
                self.assertIn(self.path, cache)

        self.play(work)


class WithoutMembersTest(unittest.TestCase):
    def test_cancelled_take_over_http_closes_its_connection(self) -> None:
        async def main(listener: socket.socket) -> None:
            client = await quorate.connect_async(f"127.0.0.1:{listener.getsockname()[1]}", transport="http")
            take = asyncio.ensure_future(client.queue("/mail").take())
            loop = asyncio.get_running_loop()
            connection, _ = await loop.sock_accept(listener)
            with connection:
                self.assertIn(b"take=1", await loop.sock_recv(connection, 1 << 16))

                take.cancel()
                await asyncio.wait([take])

                self.assertTrue(select.select([connection], [], [], WAIT_SECONDS)[0])
                self.assertEqual(connection.recv(1), b"")

        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.setblocking(False)
            asyncio.run(main(listener))

    def test_auth_may_be_a_coroutine_function(self) -> None:
        def handler(request: Received) -> Optional[Reply]:
            return Reply(200, request.headers["Authorization"].encode(), (("Quorate-Version", "0"),))

        async def main(address: str) -> str:
            loop = asyncio.get_running_loop()

            async def token() -> str:
                return "own-loop" if asyncio.get_running_loop() is loop else "another-loop"

            async with await quorate.connect_async(address, auth=token) as client:
                return (await client.get("/a")).text

        with FakeMember(handler) as member:
            self.assertEqual(asyncio.run(main(member.address)), "Bearer own-loop")
