"""A local cache of a subtree, kept up to date by a watch."""

from __future__ import annotations

import contextlib
import itertools
import os
import threading
from collections.abc import Awaitable, Generator, Iterator
from typing import Any, Callable, Optional

from . import _clock
from ._errors import QuorateError, UnavailableError, closed_error
from ._events import IDLE_TIMEOUT_SECONDS, Event, EventStream, Observer, zxid_of
from ._listeners import LISTENER_IDLE_SECONDS, Listeners
from ._members import Call, Members, backoff, target
from ._messages import Request, Response
from ._runtime import (
    Deadline,
    Interrupted,
    Signal,
    Worker,
    dispatch_to_current_loop,
    is_any_set,
    log,
    require_blocking,
    run,
    sleep,
    spawn,
)
from ._sync import Position, SyncWaiters
from ._znodes import Znode

LOCK_WAIT_SECONDS = 0.01
QUORUM_PROBE_SECONDS = 1.0

# Hides a partly applied transaction from readers. A fork holds it, so that the child does not inherit it locked.
_lock = threading.RLock()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_lock.acquire, after_in_parent=_lock.release, after_in_child=_lock.release)


class _Tree:
    """The cached znodes. Guarded by `_lock`."""

    def __init__(self) -> None:
        self.znodes: dict[str, Znode] = {}
        self.children: dict[str, set[str]] = {}

    def apply(self, event: Event) -> None:
        parent, _, name = event.path.rpartition("/")
        parent = parent or "/"
        if event.kind == "deleted":
            self.children.get(parent, set()).discard(name)
            self.children.pop(event.path, None)
            self.znodes.pop(event.path, None)
        elif event.kind in ("created", "changed"):
            self.znodes[event.path] = Znode(event.path, event.data, event.version, event.content_type)
            if name:
                self.children.setdefault(parent, set()).add(name)


def _as_change(event: Event) -> Event:
    """To a cache's listeners, a znode that is new in a later snapshot has been created."""
    return Event(event.kind, event.path, event.data, event.version, event.position, False, event.content_type)


async def _position_of(read: Awaitable[Response]) -> Position:
    """Returns the state that a read has seen, also if its znode is absent or unreadable."""
    try:
        response = await read
    except QuorateError as e:
        if e.code not in ("NONODE", "NOAUTH") or "quorate-zxid" not in e._headers:
            raise
        response = Response(e.status, e._headers)
    return Position(response.headers.get("quorate-cluster"), zxid_of(response.header("Quorate-Zxid")))


class _Replica(Observer):
    """Applies the watch events of a subtree to its `_Tree`, in the background loop."""

    def __init__(self, members: Members, path: str, timeout: Optional[float], may_open_stale: bool) -> None:
        self.tree = _Tree()
        self.is_current = False
        self.progressed_at = _clock.now()
        self.zxid = 0  # of the state in `tree`
        self.has_reloaded = False
        self.on_reloaded: Callable[[int], None] = lambda zxid: None  # precedes the events of the differences
        self.change_listeners: Listeners[Event] = Listeners()
        self.current_listeners: Listeners[bool] = Listeners()
        self.stream = EventStream(members, path, "*", True, "")
        self._members = members
        self._path = path
        self._may_open_stale = may_open_stale
        self._timeout = members.timeout if timeout is None else timeout
        self._complete = Signal()
        self._failure: Optional[QuorateError] = None
        self._pending: list[Event] = []  # an incomplete snapshot or transaction
        self._is_loaded = False
        self._is_reloading = False
        self._stat = Request("GET", target("/znodes", path, view="stat"))
        self._syncs = SyncWaiters(self.stream.request_progress)
        self._process = os.getpid()
        self._finished = spawn(self._follow())

    async def wait_until_complete(self) -> None:
        try:
            await sleep(self._timeout, self._complete, self._finished)
        finally:
            if not self._complete.is_set:
                self.stream.closed.set()
        if not self._complete.is_set:
            detail = f"timed out loading the snapshot of {self._path}: raise the timeout"
            late = UnavailableError(detail, "CONNECTIONLOSS")
            raise self._failure or (closed_error() if self._members.closed.is_set else late)

    async def sync(self, timeout: Optional[float]) -> None:
        members = self._members
        deadline = Deadline(members.timeout if timeout is None else timeout)
        if self._process != os.getpid():
            raise UnavailableError("this cache belongs to the parent process: connect again after a fork", "CLOSED")
        stop = (self.stream.closed, self._finished)
        with contextlib.suppress(Interrupted):
            position = await _position_of(Call(members, self._stat, deadline.left, stop=stop).send())
            if await self._syncs.wait(position, deadline, members.closed, *stop):
                return
        if members.closed.is_set:
            raise closed_error()
        if is_any_set(stop):
            raise UnavailableError(f"the cache of {self._path} is closed", "CLOSED")
        raise UnavailableError(f"the cache of {self._path} did not catch up before the timeout", "CONNECTIONLOSS")

    async def _follow(self) -> None:
        for failures in itertools.count():
            try:
                if self._may_open_stale and not self._complete.is_set:
                    await self._start_provisionally_without_quorum()
                await self.stream.run(self._timeout, self._on_event, self)
                return
            except QuorateError as e:
                if not self._complete.is_set or e.code == "CLOSED":
                    self._failure = e
                    return
                log.warning("Cache is stale; retrying: path=%s, reason=%s", self._path, e)
            await sleep(backoff(failures), self.stream.closed, self._members.closed)

    async def _start_provisionally_without_quorum(self) -> None:
        try:
            await _position_of(self._members.call(self._stat, min(QUORUM_PROBE_SECONDS, self._timeout / 4)))
        except QuorateError:
            position = await _position_of(self._members.read(self._stat, self._timeout))
            self.stream.start_provisionally(hex(position.zxid))

    async def _on_event(self, event: Event) -> None:
        self._pending.append(event)

    async def on_consistent(self) -> None:
        # A signal handler may have interrupted a reader, and be waiting for this loop.
        while not _lock.acquire(timeout=LOCK_WAIT_SECONDS):
            if self.stream.closed.is_set or self._members.closed.is_set:
                return
            await sleep(LOCK_WAIT_SECONDS)
        try:
            events, self._pending = self._pending, []
            for event in events:
                self.tree.apply(event)
        finally:
            _lock.release()
        self.progressed_at, self.zxid = _clock.now(), zxid_of(self.stream.position)
        if not self.stream.is_provisional:
            self._syncs.on_applied(Position(self.stream.cluster, self.zxid))
        if self._is_reloading:
            self._is_reloading, self.has_reloaded = False, True
            self.on_reloaded(self.zxid)
        if self._is_loaded:
            for event in events:
                self.change_listeners.notify(_as_change(event))
        self._is_loaded = True

    def on_reload(self) -> None:
        self._is_reloading = True
        self._syncs.on_applied(None)

    def on_current(self, is_current: bool) -> None:
        if is_current != self.is_current:
            self.is_current = is_current
            self.current_listeners.notify(is_current)
        if self._is_loaded:
            self._complete.set()


class _CacheView:
    """The read methods of a cache. They send no request."""

    def __init__(self, members: Members, path: str, timeout: Optional[float], may_open_stale: bool = False) -> None:
        self.path = path
        self._replica = _Replica(members, path, timeout, may_open_stale)

    def find(self, path: str) -> Optional[Znode]:
        """Returns the znode at this absolute path, or ``None``."""
        with _lock:
            return self._replica.tree.znodes.get(path)

    def children(self, path: str) -> list[str]:
        """Returns the sorted names of the children; empty if the znode does not exist."""
        with _lock:
            return sorted(self._replica.tree.children.get(path, ()))

    def __len__(self) -> int:
        with _lock:
            return len(self._replica.tree.znodes)

    def __contains__(self, path: object) -> bool:
        with _lock:
            return path in self._replica.tree.znodes

    def __iter__(self) -> Iterator[str]:
        """Iterates over the paths in sorted order."""
        with _lock:
            return iter(sorted(self._replica.tree.znodes))

    def all(self) -> dict[str, Znode]:
        """Returns all znodes by path. Unlike several calls of `find`, they are from one state."""
        with _lock:
            return dict(self._replica.tree.znodes)

    @property
    def current(self) -> bool:
        """False while the cache cannot follow the cluster, and serves its last state."""
        replica = self._replica
        is_progressing = _clock.now() - replica.progressed_at < IDLE_TIMEOUT_SECONDS
        return replica.is_current and is_progressing and not replica.stream.closed.is_set


class AsyncCache(_CacheView):
    """The asyncio version of `Cache`. The snapshot is loaded once ``await`` or ``async with`` has returned."""

    def on_change(self, listener: Callable[[Event], object]) -> Callable[[], None]:
        """Calls ``listener`` in the event loop after each change. Returns a function that removes the listener."""
        return self._replica.change_listeners.add(listener, dispatch_to_current_loop())

    def on_current(self, listener: Callable[[bool], object]) -> Callable[[], None]:
        """Like `on_change`, for each change of `current`."""
        return self._replica.current_listeners.add(listener, dispatch_to_current_loop())

    async def sync(self, *, timeout: Optional[float] = None) -> None:
        await self._replica.sync(timeout)

    async def close(self) -> None:
        self._replica.stream.closed.set()

    def _on_change_in_background(self, listener: Callable[[Event], object]) -> None:
        """For the client's own listeners, which neither block nor raise."""

        def dispatch(call: Callable[[], object]) -> None:
            call()

        self._replica.change_listeners.add(listener, dispatch)

    def __await__(self) -> Generator[Any, None, AsyncCache]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> AsyncCache:
        await self._replica.wait_until_complete()
        return self

    async def __aexit__(self, *exc_info: object) -> None:
        await self.close()


class Cache(_CacheView):
    """A local cache of an entire subtree, kept up to date by a watch until it is closed. Thread-safe.

    During an outage and after `close`, the cache keeps its last state.
    """

    def __init__(self, members: Members, path: str, timeout: Optional[float], may_open_stale: bool) -> None:
        super().__init__(members, path, timeout, may_open_stale)
        self._worker = Worker("quorate-cache", LISTENER_IDLE_SECONDS)
        run(self._replica.wait_until_complete())

    def on_change(self, listener: Callable[[Event], object]) -> Callable[[], None]:
        """Calls ``listener`` after each change, in order, on another thread. Returns a function that unsubscribes."""
        require_blocking(listener)
        return self._replica.change_listeners.add(listener, self._worker.submit)

    def on_current(self, listener: Callable[[bool], object]) -> Callable[[], None]:
        """Like `on_change`, for each change of `current`."""
        require_blocking(listener)
        return self._replica.current_listeners.add(listener, self._worker.submit)

    def sync(self, *, timeout: Optional[float] = None) -> None:
        """Returns once the cache includes every write that was acknowledged before this call. Needs a quorum.

        The listeners of those writes may not have been called yet.
        """
        run(self._replica.sync(timeout))

    def close(self) -> None:
        self._replica.stream.closed.set()

    def __enter__(self) -> Cache:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self.close()
