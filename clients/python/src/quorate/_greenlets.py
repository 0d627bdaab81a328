"""Hides the background loop from an application that gevent or eventlet has monkey-patched.

There, the loop's thread is a greenlet in the application's thread, and asyncio records one running loop for each
thread. Django, for one, rejects database access wherever it finds a running loop.
"""

from __future__ import annotations

import asyncio
import os
import selectors
import sys
import threading
from collections.abc import Mapping
from typing import Any, Callable, NamedTuple, Optional

_Tracer = Callable[[str, tuple[object, object]], object]


def run_forever(loop: asyncio.AbstractEventLoop, selector: selectors.BaseSelector) -> None:
    """Runs ``loop``, which waits in ``selector``, in the current thread or greenlet."""
    if isinstance(selector, HidingSelector) and sys.modules["greenlet"].getcurrent().parent is not None:
        selector.hidden = _HiddenLoop(sys.modules["greenlet"], loop)
    loop.run_forever()


class HidingSelector(selectors.BaseSelector):
    """A selector that hides its loop while it waits, if the loop runs in a greenlet."""

    def __init__(self, selector: selectors.BaseSelector) -> None:
        self.hidden: Optional[_HiddenLoop] = None
        self._selector = selector
        self._process = os.getpid()

    def select(self, timeout: Optional[float] = None) -> list[tuple[selectors.SelectorKey, int]]:
        if self.hidden is None:
            return self._selector.select(timeout)
        self.hidden.leave()
        try:
            return self._selector.select(timeout)
        finally:
            if self._process != os.getpid():  # A fork copies greenlets. This one would read the parent's sockets.
                threading.Event().wait()
            self.hidden.enter()

    def register(self, fileobj: Any, events: int, data: Any = None) -> selectors.SelectorKey:
        return self._selector.register(fileobj, events, data)

    def unregister(self, fileobj: Any) -> selectors.SelectorKey:
        return self._selector.unregister(fileobj)

    def get_map(self) -> Mapping[Any, selectors.SelectorKey]:
        return self._selector.get_map()


class _HiddenLoop:
    """Makes a loop the thread's running loop only while its greenlet runs. Created in that greenlet.

    The greenlet usually yields in its selector, but also when a task logs or starts a thread. A tracer covers those
    switches. It is removed during the selector's wait, to leave the application's switches and tracers alone.
    """

    def __init__(self, greenlet: Any, loop: asyncio.AbstractEventLoop) -> None:
        self._greenlet = greenlet
        self._own = greenlet.getcurrent()
        self._loop = loop
        self._application = _suspend()
        self._background = _Running(loop, None)
        self._application_tracer: Optional[_Tracer] = None
        self._is_tracing = False
        self._start_tracing()

    def enter(self) -> None:
        self._show()
        self._start_tracing()

    def leave(self) -> None:
        self._stop_tracing()
        self._hide()

    def _on_switch(self, event: str, greenlets: tuple[object, object]) -> None:
        origin, target = greenlets
        if origin is self._own:
            self._hide()
        if self._application_tracer is not None:
            self._application_tracer(event, greenlets)
        if target is self._own:
            self._show()

    def _start_tracing(self) -> None:
        if not self._is_tracing:
            self._application_tracer = self._greenlet.settrace(self._on_switch)
            self._is_tracing = True

    def _stop_tracing(self) -> None:
        if self._greenlet.gettrace() == self._on_switch:  # Otherwise a later tracer has replaced it, and may call it.
            self._greenlet.settrace(self._application_tracer)
            self._is_tracing = False

    def _show(self) -> None:
        if asyncio._get_running_loop() is not self._loop:
            self._application = _suspend()
            _resume(self._background)

    def _hide(self) -> None:
        if asyncio._get_running_loop() is self._loop:
            self._background = _suspend()
            _resume(self._application)


class _Running(NamedTuple):
    """What asyncio records for each thread: the running loop, and since Python 3.14 also its current task."""

    loop: Optional[asyncio.AbstractEventLoop]
    task: Optional[asyncio.Task[Any]]


# Despite their underscores, asyncio exports these functions, for other implementations of loops and tasks.


def _suspend() -> _Running:
    loop = asyncio._get_running_loop()
    task = None if loop is None else asyncio.current_task(loop)
    if loop is not None and task is not None:
        asyncio._leave_task(loop, task)
    asyncio._set_running_loop(None)
    return _Running(loop, task)


def _resume(running: _Running) -> None:
    asyncio._set_running_loop(running.loop)
    if running.loop is not None and running.task is not None:
        asyncio._enter_task(running.loop, running.task)
