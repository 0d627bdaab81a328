"""Passes callbacks from application threads to the background loop."""

from __future__ import annotations

import asyncio
import collections
import contextvars
import socket
from typing import Callable

_READ_BYTES = 4096


class LoopQueue:
    """Like ``call_soon_threadsafe``, which discards any `OSError` that is raised while it wakes the loop.

    That includes the `TimeoutError` of a signal handler, with which applications limit a blocking call. Thread-safe.
    """

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._calls: collections.deque[tuple[Callable[[], object], contextvars.Context]] = collections.deque()
        self._reader, self._writer = socket.socketpair()
        self._reader.setblocking(False)
        self._writer.setblocking(False)
        loop.add_reader(self._reader, self._run_calls)

    def submit(self, callback: Callable[[], object], context: contextvars.Context) -> None:
        self._calls.append((callback, context))
        try:
            self._writer.send(b"\0")
        except BlockingIOError:  # The loop has unread wake-ups. `contextlib.suppress` would slow down each call.
            pass

    def close(self) -> None:
        self._reader.close()
        self._writer.close()

    def _run_calls(self) -> None:
        self._reader.recv(_READ_BYTES)
        for _ in range(len(self._calls)):  # Later ones have their own wake-ups, and must not starve the sockets.
            callback, context = self._calls.popleft()
            try:
                context.run(callback)
            except (Exception, asyncio.CancelledError) as e:
                self._loop.call_exception_handler({"message": "Background callback failed", "exception": e})
