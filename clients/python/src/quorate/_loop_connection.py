"""The connection of a coroutine that runs in an event loop."""

from __future__ import annotations

import asyncio
import contextlib
import os
import socket
import ssl
import time
from collections.abc import Iterator
from typing import Any, Optional

from ._messages import READ_BYTES, Connection, Origin
from ._runtime import Deadline, Interrupted, Signal, call_in


class _Reader(asyncio.StreamReader):
    received_at = 0.0

    def feed_data(self, data: Any) -> None:
        self.received_at = time.monotonic()
        super().feed_data(data)


class LoopConnection(Connection):
    """Confined to the event loop that opened it."""

    @classmethod
    async def open(cls, ip: str, port: int, host: str, origin: Origin, tls: Optional[ssl.SSLContext]) -> Connection:
        reader = _Reader()
        transport, _ = await asyncio.get_running_loop().create_connection(
            lambda: asyncio.StreamReaderProtocol(reader), ip, port, ssl=tls, server_hostname=host if tls else None
        )
        return cls(origin, tls, reader, transport)

    def __init__(
        self, origin: Origin, tls: Optional[ssl.SSLContext], reader: _Reader, transport: asyncio.Transport
    ) -> None:
        super().__init__(origin, tls)
        self._loop = asyncio.get_running_loop()
        self._reader = reader
        self._transport = transport
        self._process = os.getpid()

    def is_open(self) -> bool:
        return not (self._transport.is_closing() or self._reader.at_eof() or self._reader.exception())

    @contextlib.contextmanager
    def limited(self, idle_timeout: float, deadline: Deadline, *signals: Signal) -> Iterator[None]:
        timer: asyncio.TimerHandle

        def check() -> None:
            nonlocal timer
            idle = time.monotonic() - self._reader.received_at
            left = min(idle_timeout - idle, deadline.left)
            if left > 0:
                timer = self._loop.call_later(left, check)
            else:
                self._reader.set_exception(TimeoutError(f"no response for {idle:.1f} s"))

        def interrupt() -> None:
            if not timer.cancelled():
                self._reader.set_exception(Interrupted())

        self._reader.received_at = time.monotonic()
        timer = self._loop.call_later(min(idle_timeout, deadline.left), check)
        subscriptions = [signal.subscribe(lambda: call_in(self._loop, interrupt)) for signal in signals]
        try:
            yield
        finally:
            timer.cancel()
            for unsubscribe in subscriptions:
                unsubscribe()

    def write(self, data: bytes) -> None:
        if self.is_open():
            self._transport.write(data)

    def close(self) -> None:
        if self._process != os.getpid():
            return
        with contextlib.suppress(OSError, AttributeError, TypeError):  # closed already, or uvloop
            self._transport.get_extra_info("socket").shutdown(socket.SHUT_RDWR)
        call_in(self._loop, self._transport.abort)

    async def _receive(self) -> bytes:
        return await self._reader.read(READ_BYTES)
