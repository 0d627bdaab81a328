"""Repeats the steps of workloads in threads, and collects their failures."""

import contextlib
import threading
import time
from collections.abc import Callable, Iterator

from machine import wait_until

failures: list[str] = []


def log(message: str) -> None:
    print(f"{time.strftime('%T')} {message}\n", end="")


@contextlib.contextmanager
def checking(name: str) -> Iterator[None]:
    """Records a failure and continues, so that one run shows as many as possible."""
    try:
        yield
    except Exception as error:
        if (failure := f"{name}: {error!r}") not in failures:
            failures.append(failure)
            log("FAILED " + failure)


class Loop(threading.Thread):
    def __init__(self, name: str, pause: float, step: Callable[[], None]) -> None:
        super().__init__(name=name, daemon=True)
        self.pause, self.step, self.stopped = pause, step, threading.Event()
        self.count, self.max_seconds = 0, 0.0
        self.start()

    def run(self) -> None:
        while not self.stopped.wait(self.pause):
            began = time.monotonic()
            with checking(self.name):
                self.step()
            self.count += 1
            self.max_seconds = max(self.max_seconds, time.monotonic() - began)


def stop(loops: list[Loop]) -> None:
    for loop in loops:
        loop.stopped.set()
    for loop in loops:
        wait_until(f"{loop.name} stops", lambda: not loop.is_alive(), 180)
        log(f"{loop.name}: {loop.count} steps, the longest {loop.max_seconds:.1f} s")
