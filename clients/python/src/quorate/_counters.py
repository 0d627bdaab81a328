"""Distributed atomic counters."""

from __future__ import annotations

import json
from typing import Optional

from ._errors import NoNodeError
from ._locks import send_fenced
from ._members import JSON, Members, target
from ._messages import Request
from ._runtime import run


class AsyncCounter:
    """The asyncio version of `Counter`."""

    def __init__(self, members: Members, path: str) -> None:
        self.path = path
        self._members = members

    async def add(self, amount: int = 1, *, timeout: Optional[float] = None) -> int:
        return await self._write("POST", {"add": amount}, timeout)

    async def set(self, value: int, *, timeout: Optional[float] = None) -> None:
        await self._write("PUT", {"value": value}, timeout)

    async def get(self, *, timeout: Optional[float] = None) -> int:
        try:
            response = await self._members.call(Request("GET", target("/counters", self.path)), timeout)
        except NoNodeError:
            return 0
        return int(response.field("value"))

    async def _write(self, method: str, document: dict[str, int], timeout: Optional[float]) -> int:
        request = Request(method, target("/counters", self.path), json.dumps(document).encode(), [JSON])
        return int((await send_fenced(self._members, request, timeout)).field("value"))


class Counter:
    """A distributed atomic integer counter, initially 0."""

    def __init__(self, counter: AsyncCounter) -> None:
        self.path = counter.path
        self._async = counter

    def add(self, amount: int = 1, *, timeout: Optional[float] = None) -> int:
        """Atomically adds ``amount`` and returns the new value."""
        return run(self._async.add(amount, timeout=timeout))

    def set(self, value: int, *, timeout: Optional[float] = None) -> None:
        run(self._async.set(value, timeout=timeout))

    def get(self, *, timeout: Optional[float] = None) -> int:
        return run(self._async.get(timeout=timeout))
