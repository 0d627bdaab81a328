"""Responses that arrive after their attempt was cancelled or timed out, and may contain a leased item."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Awaitable
from typing import Callable, Optional

from ._exchange import Exchange
from ._messages import Response
from ._runtime import Signal, is_blocking, sleep, spawn

MAX_CLOSE_DELAY_SECONDS = 2.0

Undo = Callable[[Response], Awaitable[None]]


class LateResponses:
    """Undoes those of one call. Closing the client waits briefly for that, because the process may exit next."""

    def __init__(self, undo: Undo, on_close: Callable[[Callable[[], Signal]], Callable[[], object]]) -> None:
        self.cancelled: list[Exchange] = []
        self._undo = undo
        self._calling_thread: Optional[int] = threading.get_ident()
        self._handled = Signal()
        self._handled.subscribe(on_close(self._delay_close))

    def on_call_ended(self, delivered: Optional[Response]) -> None:
        self._calling_thread = None
        if self.cancelled:
            spawn(self._handle_all(delivered)).subscribe(self._handled.set)
        else:
            self._handled.set()

    async def _handle_all(self, delivered: Optional[Response]) -> None:
        await asyncio.gather(*(self._handle(exchange, delivered) for exchange in self.cancelled))

    async def _handle(self, exchange: Exchange, delivered: Optional[Response]) -> None:
        """A retry gets the result of an applied attempt through its key, but may find nothing before it is applied."""
        await sleep(None, exchange.done)
        late = exchange.response
        if late is not None and (delivered is None or delivered.status != late.status):
            await self._undo(late)

    def _delay_close(self) -> Signal:
        blocks_the_call = is_blocking() and self._calling_thread == threading.get_ident()  # as a signal handler does
        return spawn(sleep(0 if blocks_the_call else MAX_CLOSE_DELAY_SECONDS, self._handled))
