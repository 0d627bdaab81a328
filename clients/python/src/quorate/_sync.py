"""``cache.sync()``: waits until a cache has applied the state of a linearizable read."""

from __future__ import annotations

from typing import Callable, NamedTuple, Optional

from ._members import backoff
from ._runtime import Deadline, Signal, call_in_background, sleep, spawn


class Position(NamedTuple):
    """A state of a cluster. ``cluster`` is ``None`` if a proxy has removed the header."""

    cluster: Optional[str]
    zxid: int

    def includes(self, other: Position) -> bool:
        is_same_cluster = self.cluster == other.cluster or None in (self.cluster, other.cluster)
        return is_same_cluster and self.zxid >= other.zxid


class SyncWaiters:
    """The callers of ``sync`` on one cache. Confined to the background loop, except for `wait`."""

    def __init__(self, request_progress: Callable[[], None]) -> None:
        self._request_progress = request_progress
        self._applied: Optional[Position] = None
        self._waiters: dict[Signal, Position] = {}
        self._is_requesting = False

    async def wait(self, position: Position, deadline: Deadline, *stop: Signal) -> bool:
        """Returns whether the cache has reached ``position``."""
        if self._has_reached(position):
            return True
        ended = Signal()  # by the cache if it has reached the position, and otherwise by the caller as it leaves
        try:
            call_in_background(lambda: self._add(ended, position))
            await sleep(deadline.left, ended, *stop)
            return ended.is_set
        finally:
            if not ended.is_set:
                call_in_background(lambda: self._remove(ended))

    def on_applied(self, position: Optional[Position]) -> None:
        """``None`` means that the cache has to load a snapshot."""
        self._applied = position
        for ended, awaited in list(self._waiters.items()):
            if self._has_reached(awaited):
                self._remove(ended)

    def _has_reached(self, position: Position) -> bool:
        applied = self._applied
        return applied is not None and applied.includes(position)

    def _add(self, ended: Signal, position: Position) -> None:
        if self._has_reached(position):
            ended.set()
            return
        self._waiters[ended] = position
        if not self._is_requesting:
            self._is_requesting = True
            spawn(self._request_while_waiting())

    def _remove(self, ended: Signal) -> None:
        self._waiters.pop(ended, None)
        ended.set()

    async def _request_while_waiting(self) -> None:
        """Without a request, an idle subtree gets its next bookmark only after up to 10 s."""
        repeats = 0
        while self._waiters:
            oldest = next(iter(self._waiters))
            self._request_progress()
            await sleep(backoff(repeats), oldest)
            repeats = 0 if oldest.is_set else repeats + 1
        self._is_requesting = False
