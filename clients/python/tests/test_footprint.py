"""The connections and threads of a busy worker."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import threading
from typing import Any
from unittest import mock

import quorate
from members import MEMBERS, WithMembers, eventually
from quorate._dialer import _Socket

LOCKS = 32


class FootprintTest(WithMembers):
    def test_worker_with_32_locks_needs_3_connections_and_no_thread_per_lock(self) -> None:
        def record(connection: _Socket, *arguments: Any) -> None:
            initialize(connection, *arguments)
            sockets.append(connection)

        def on_lost() -> None:
            lost.append(None)

        sockets, lost, initialize = list[socket.socket](), list[None](), _Socket.__init__
        with mock.patch.object(_Socket, "__init__", record), contextlib.ExitStack() as held:
            worker = held.enter_context(quorate.connect(MEMBERS[0], session=15))
            held.enter_context(worker.lock(f"{self.path}/first")).when_lost(on_lost)
            threads = set(threading.enumerate())

            locks = [held.enter_context(worker.lock(f"{self.path}/{n}")) for n in range(1, LOCKS)]
            for lock in locks:
                lock.when_lost(on_lost)
            worker.get(self.path)
            self.await_heartbeats(locks)
            held.enter_context(worker.watch(self.path))

            self.assertLessEqual(sum(each.fileno() >= 0 for each in sockets), 3)
            self.assertLessEqual(len(set(threading.enumerate()) - threads), 1)  # for DNS
            self.assertEqual(lost, [])

    def test_waiters_share_the_socket_for_calls(self) -> None:
        async def work(client: quorate.AsyncClient) -> None:
            takes = [asyncio.ensure_future(client.queue(self.path).take()) for _ in range(LOCKS)]
            for n in range(LOCKS):
                await client.queue(self.path).put(str(n))
            items = await asyncio.gather(*takes)
            await asyncio.gather(*(item.done() for item in items))

            self.assertEqual({item.text for item in items}, set(map(str, range(LOCKS))))

        with mock.patch("quorate._endpoint.HttpPool", side_effect=AssertionError):
            self.play(work)

    def await_heartbeats(self, locks: list[quorate.Lock]) -> None:
        sessions = [lock._async._grant._session for lock in locks if lock._async._grant]
        deadlines = {session: session._deadline for session in sessions}
        self.assertEqual(len(deadlines), len(locks))
        self.assertTrue(eventually(lambda: all(session._deadline > first for session, first in deadlines.items())))
