"""``on_call``: reports each attempt of a request to the application, for tracing and metrics."""

from __future__ import annotations

import asyncio
import contextlib
import re
import time
import urllib.parse
from collections.abc import Iterator
from typing import Callable, NamedTuple, Optional

from ._messages import Request
from ._runtime import is_background_thread, log, require_blocking, require_completed

# RFC 9110 §5.1 and §5.5, without the obsolete non-ASCII text.
_HEADER_NAME = re.compile(r"[!#$%&'*+.^_`|~0-9A-Za-z-]+")
_HEADER_VALUE = re.compile(r"[\t -~]*")

# The headers that the library sends, or that would change the meaning or the framing of its request.
_RESERVED_HEADER = re.compile(
    "(quorate|content|if|accept|sec-websocket)-.*|accept|authorization|connection|expect|host|idempotency-key"
    "|keep-alive|prefer|range|te|trailer|transfer-encoding|upgrade",
    re.IGNORECASE,
)


class Attempt(NamedTuple):
    """One attempt of a request, before it is sent.

    ``route`` is the first segment of the URL, such as ``znodes``, and suits a metric's label. ``path`` is that of the
    znode or recipe, or else the rest of the URL's path. ``member`` is an address without credentials. ``number`` counts
    from 1 in each call. ``headers`` is empty: the entries that the listener adds are sent with this attempt.
    """

    method: str
    route: str
    path: str
    member: str
    number: int
    headers: dict[str, str]


class AttemptResult(NamedTuple):
    """How an attempt ended. ``status`` is ``None`` without a response, and ``duration`` is in seconds.

    ``error`` is the `QuorateError` of an error response or a failed connection, or the cause of a cancellation.
    """

    status: Optional[int]
    error: Optional[BaseException]
    duration: float


AttemptCallback = Callable[[AttemptResult], object]
CallListener = Callable[[Attempt], Optional[AttemptCallback]]


class CallListeners:
    """The ``on_call`` listeners of a client. Thread-safe."""

    def __init__(self) -> None:
        self.entries: dict[object, CallListener] = {}

    def add(self, listener: CallListener) -> Callable[[], None]:
        try:
            require_blocking(listener)
        except TypeError:
            raise TypeError("an attempt does not await its on_call listener: pass a plain function") from None
        key = object()
        self.entries[key] = listener

        def remove() -> None:
            self.entries.pop(key, None)

        return remove


class AttemptReport:
    """Reports one attempt: call `begin`, and then `end` once, even if `begin` has raised."""

    def __init__(self, listeners: CallListeners) -> None:
        self._listeners = list(listeners.entries.values())
        self._callbacks: list[AttemptCallback] = []
        self._begun_at = time.monotonic()

    def begin(self, request: Request, member: str, number: int) -> Request:
        """Returns the request with the listeners' headers. Of 2 with the same name, the later one is sent."""
        route, path = _route_and_path(request.target)
        added: dict[str, tuple[str, str]] = {}
        for listener in self._listeners:
            with _logged():
                attempt = Attempt(request.method, route, path, member, number, {})
                callback = listener(attempt)
                require_completed(callback)
                if callable(callback):
                    self._callbacks.append(callback)
                for name, value in attempt.headers.items():
                    _validate_header(name, value, request)
                    added[name.lower()] = (name, value)
        self._begun_at = time.monotonic()
        return request._replace(headers=[*request.headers, *added.values()])

    def end(self, status: Optional[int], error: Optional[BaseException]) -> None:
        result = AttemptResult(status, error, time.monotonic() - self._begun_at)
        for callback in reversed(self._callbacks):  # so that nested spans end in order
            with _logged():
                require_completed(callback(result))


def _route_and_path(target: str) -> tuple[str, str]:
    """Omits the other query parameters, which can hold an ACL or a fencing token."""
    resource, _, query = target.partition("?")
    route, slash, rest = resource[1:].partition("/")
    path = next((each[len("path=") :] for each in query.split("&") if each.startswith("path=")), slash + rest)
    return route, urllib.parse.unquote(path)


def _validate_header(name: object, value: object, request: Request) -> None:
    if not isinstance(name, str) or not _HEADER_NAME.fullmatch(name):
        raise ValueError(f"{name!r} is not a valid header name")
    if _RESERVED_HEADER.fullmatch(name) or any(name.lower() == own.lower() for own, _ in request.headers):
        raise ValueError(f"the header {name} belongs to the request: an on_call listener cannot set it")
    if not isinstance(value, str) or not _HEADER_VALUE.fullmatch(value):
        raise ValueError(f"the header {name} must be a string of printable ASCII characters")


@contextlib.contextmanager
def _logged() -> Iterator[None]:
    try:
        yield
    except BaseException as e:
        is_interrupt = not isinstance(e, (Exception, asyncio.CancelledError)) and not is_background_thread()
        if is_interrupt:  # A signal handler or a greenlet's timeout may have raised it.
            raise
        log.exception("Listener failed")
