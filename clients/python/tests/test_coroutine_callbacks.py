"""A callback that is a coroutine is run or rejected, and never dropped."""

from __future__ import annotations

import asyncio
import functools

import quorate
from members import WAIT_SECONDS, WithMembers


async def callback(*_: object) -> None:
    pass


class Listener:
    async def __call__(self, *_: object) -> None:
        pass


class CoroutineCallbacksTest(WithMembers):
    def test_blocking_worker_acknowledges_no_item_of_a_coroutine(self) -> None:
        queue = self.client.queue(self.path)
        queue.put("mail")

        self.assertRaises(TypeError, queue.work, callback)
        self.assertRaises(TypeError, queue.work, lambda item: callback(item.text))

        self.assertIsNotNone(queue.take(WAIT_SECONDS))

    def test_blocking_client_rejects_coroutine_listeners(self) -> None:
        cache, lock = self.client.cache(self.path), self.client.lock(self.path)

        for register in (cache.on_change, lock.when_lost, self.client.on_state):
            self.assertRaises(TypeError, register, callback)
            self.assertRaises(TypeError, register, Listener())
            self.assertRaises(TypeError, register, functools.partial(Listener(), 1))

    def test_asyncio_client_awaits_listeners_and_error_handlers(self) -> None:
        async def work(client: quorate.AsyncClient) -> None:
            changed, failed = asyncio.Event(), asyncio.Event()

            async def on_change(_: object) -> None:
                changed.set()

            async def on_error(*_: object) -> None:
                failed.set()

            async def fail(_: object) -> None:
                raise ValueError

            (await client.cache(self.path)).on_change(on_change)
            await client.queue(self.path).put("mail")
            await client.queue(self.path).work(fail, stop=failed, on_error=on_error)

            self.assertTrue(await changed.wait())

        self.play(work)
