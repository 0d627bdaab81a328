"""The option ``prefer``: returns the client to one member after a failover. See clients/RULES.md."""

from __future__ import annotations

import os
import random
import weakref
from collections.abc import Awaitable
from typing import Callable

from ._runtime import Signal, sleep, spawn

MIN_PROBE_INTERVAL_SECONDS = 5.0
MAX_PROBE_INTERVAL_SECONDS = 10.0


class Preference:
    """Probes the preferred member in the background, from a failure until its recovery. Thread-safe without a lock."""

    def __init__(self, probe: Callable[[], Awaitable[bool]], on_recovery: Callable[[], None], closed: Signal) -> None:
        """Both are methods of the client, which the probes do not keep from being garbage-collected."""
        self._probe = weakref.WeakMethod(probe)
        self._on_recovery = weakref.WeakMethod(on_recovery)
        self._closed = closed
        self._probers: dict[int, object] = {}  # by process ID, because a fork copies no task; setdefault is atomic

    @property
    def is_available(self) -> bool:
        return os.getpid() not in self._probers

    def on_failure(self) -> None:
        prober = object()
        if self._probers.setdefault(os.getpid(), prober) is prober:
            spawn(self._await_recovery())

    async def _await_recovery(self) -> None:
        while True:
            await sleep(random.uniform(MIN_PROBE_INTERVAL_SECONDS, MAX_PROBE_INTERVAL_SECONDS), self._closed)
            if self._closed.is_set or await self._has_ended():
                return

    async def _has_ended(self) -> bool:
        """Sends a probe, and returns whether no further one is needed."""
        probe, on_recovery = self._probe(), self._on_recovery()
        if probe is None or on_recovery is None:
            return True
        if not await probe():
            return False
        self._probers.clear()  # first, so that the next failure starts new probes
        on_recovery()
        return True
