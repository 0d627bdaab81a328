"""A local cache of a subtree, kept up to date by a watch."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Generator, Iterator
from typing import Any, Callable, Optional

from ._errors import QuorateError, UnavailableError, closed_error
from ._events import Event, EventStream
from ._members import Members, backoff
from ._runtime import Dispatch, Signal, Worker, dispatch_to_current_loop, log, require_blocking, run, sleep, spawn
from ._znodes import Znode

LISTENER_IDLE_SECONDS = 1.0


class _Tree:
    """The cached znodes. Written by the background loop; other threads read with single atomic operations."""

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
            self.znodes[event.path] = Znode(event.path, event.data, event.version)
            if name:
                self.children.setdefault(parent, set()).add(name)

    def copy(self) -> _Tree:
        copy = _Tree()
        copy.znodes = dict(self.znodes)
        copy.children = {parent: set(names) for parent, names in self.children.items()}
        return copy


class _Replica:
    """Applies the watch events of a subtree to its `_Tree`, in the background loop."""

    def __init__(self, members: Members, path: str, timeout: Optional[float]) -> None:
        self.tree = _Tree()
        self.listeners: dict[object, tuple[Callable[[Event], object], Dispatch]] = {}
        self.stream = EventStream(members, path, "*", True, "")
        self._members = members
        self._path = path
        self._timeout = members.timeout if timeout is None else timeout
        self._complete = Signal()
        self._failure: Optional[QuorateError] = None
        self._snapshot: list[Event] = []
        self._finished = spawn(self._follow())

    async def wait_until_complete(self) -> None:
        try:
            await sleep(self._timeout, self._complete, self._finished)
        finally:
            if not self._complete.is_set:
                self.stream.closed.set()
        if not self._complete.is_set:
            late = UnavailableError(f"timed out loading the snapshot of {self._path}: raise the timeout", "UNAVAILABLE")
            raise self._failure or (closed_error() if self._members.closed.is_set else late)

    async def _follow(self) -> None:
        for failures in itertools.count():
            try:
                await self.stream.run(self._timeout, self._on_event, self._swap)
                return
            except QuorateError as e:
                if not self._complete.is_set or e.code == "CLOSED":
                    self._failure = e
                    return
                log.warning("Cache is stale; retrying: path=%s, reason=%s", self._path, e)
            await sleep(backoff(failures), self.stream.closed, self._members.closed)

    async def _on_event(self, event: Event) -> None:
        if self.stream.is_in_snapshot:
            self._snapshot.append(event)
        else:
            self.tree.apply(event)
            self._notify(event)

    def _swap(self) -> None:
        events, self._snapshot = self._snapshot, []
        tree = self.tree.copy()
        for event in events:
            tree.apply(event)
        self.tree = tree
        if self._complete.is_set:
            for event in events:
                self._notify(event._replace(initial=False))
        self._complete.set()

    def _notify(self, event: Event) -> None:
        for listener, dispatch in list(self.listeners.values()):
            dispatch(functools.partial(listener, event))


class _CacheView:
    """The read methods of a cache. They send no request and never block."""

    def __init__(self, members: Members, path: str, timeout: Optional[float]) -> None:
        self.path = path
        self._replica = _Replica(members, path, timeout)

    def find(self, path: str) -> Optional[Znode]:
        """Returns the znode at this absolute path, or ``None``."""
        return self._replica.tree.znodes.get(path)

    def children(self, path: str) -> list[str]:
        """Returns the sorted names of the children; empty if the znode does not exist."""
        return sorted(self._replica.tree.children.get(path, ()))

    def __len__(self) -> int:
        return len(self._replica.tree.znodes)

    def __contains__(self, path: object) -> bool:
        return path in self._replica.tree.znodes

    def __iter__(self) -> Iterator[str]:
        """Iterates over the paths in sorted order."""
        return iter(sorted(self._replica.tree.znodes))

    def _listen(self, listener: Callable[[Event], object], dispatch: Dispatch) -> Callable[[], None]:
        key, listeners = object(), self._replica.listeners
        listeners[key] = (listener, dispatch)

        def remove() -> None:
            listeners.pop(key, None)

        return remove


class AsyncCache(_CacheView):
    """The asyncio version of `Cache`. The snapshot is loaded once ``await`` or ``async with`` has returned."""

    def on_change(self, listener: Callable[[Event], object]) -> Callable[[], None]:
        """Calls ``listener`` in the event loop after each change. Returns a function that removes the listener."""
        return self._listen(listener, dispatch_to_current_loop())

    async def close(self) -> None:
        self._replica.stream.closed.set()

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

    def __init__(self, members: Members, path: str, timeout: Optional[float]) -> None:
        super().__init__(members, path, timeout)
        self._worker = Worker("quorate-cache", LISTENER_IDLE_SECONDS)
        run(self._replica.wait_until_complete())

    def on_change(self, listener: Callable[[Event], object]) -> Callable[[], None]:
        """Calls ``listener`` after each change, in order, on another thread. Returns a function that unsubscribes."""
        require_blocking(listener)
        return self._listen(listener, self._worker.submit)

    def close(self) -> None:
        self._replica.stream.closed.set()

    def __enter__(self) -> Cache:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self.close()
