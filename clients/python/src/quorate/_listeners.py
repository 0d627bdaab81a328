"""The listeners of a cache or a live list."""

from __future__ import annotations

import functools
from typing import Callable, Generic, TypeVar

from ._runtime import Dispatch

T = TypeVar("T")

LISTENER_IDLE_SECONDS = 1.0


class Listeners(Generic[T]):
    def __init__(self) -> None:
        self._entries: dict[object, tuple[Callable[[T], object], Dispatch]] = {}

    def add(self, listener: Callable[[T], object], dispatch: Dispatch) -> Callable[[], None]:
        key = object()
        self._entries[key] = (listener, dispatch)

        def remove() -> None:
            self._entries.pop(key, None)

        return remove

    def notify(self, value: T) -> None:
        for listener, dispatch in list(self._entries.values()):
            dispatch(functools.partial(listener, value))
