"""A minimal HTTP/1.1 client (RFC 9112): keep-alive and chunked bodies, over any byte stream.

It exists so that the package has no dependencies, and because retries must know whether a request was sent.
"""

from __future__ import annotations

import abc
import functools
import json
import re
import ssl
from collections.abc import AsyncIterator, Sequence
from contextlib import AbstractContextManager
from typing import Any, NamedTuple, Optional

from ._errors import bad_response
from ._runtime import Deadline, Signal, is_blocking

READ_BYTES = 1 << 16
MAX_HEAD_BYTES = 1 << 20

_END_OF_HEAD = re.compile(rb"\n\r?\n")
_NOT_HTTP = "the response is not HTTP; check the port, and http:// or https://"

Headers = Sequence[tuple[str, str]]


class Request(NamedTuple):
    """A request to any member; ``target`` is relative to the member's address."""

    method: str
    target: str
    body: bytes = b""
    headers: Headers = ()


class Response(NamedTuple):
    """An HTTP response. Header names are lower case. ``method`` is the method of the request."""

    status: int
    headers: dict[str, str]
    body: bytes = b""
    method: str = "GET"

    def json(self) -> dict[str, Any]:
        try:
            document = json.loads(self.body)
        except ValueError:
            document = None
        if not isinstance(document, dict):
            raise bad_response(self.method, self.status, "is not a JSON object")
        return document

    def field(self, name: str) -> Any:
        """Returns a field of the JSON body. Raises ``BADRESPONSE`` if it is missing."""
        document = self.json()
        if name not in document:
            raise bad_response(self.method, self.status, f"has no field {name}")
        return document[name]

    def header(self, name: str) -> str:
        """Returns a header value. Raises ``BADRESPONSE`` if it is missing."""
        if name.lower() not in self.headers:
            raise bad_response(self.method, self.status, f"has no {name} header")
        return self.headers[name.lower()]


class Origin(NamedTuple):
    """The parts of a member's address that each request repeats."""

    authority: str
    prefix: str


class TransportError(ConnectionError):
    """A connection failure that the client detected, rather than the operating system."""


def is_transport_failure(failure: OSError) -> bool:
    """False for what a signal handler raises in a blocking call, such as a `TimeoutError` on ``SIGALRM``."""
    return failure.errno is not None or isinstance(failure, TransportError) or not is_blocking()


class Connection(abc.ABC):
    """An HTTP connection, for one request at a time. A subclass provides the byte stream. Raises `OSError`."""

    def __init__(self, origin: Origin, tls: Optional[ssl.SSLContext]) -> None:
        self.tls = tls
        self.is_reusable = False
        self.idle_since = 0.0
        self._origin = origin
        self._unread = bytearray()

    @abc.abstractmethod
    def is_open(self) -> bool:
        """Whether the member has kept this idle connection open."""

    @abc.abstractmethod
    def limited(self, idle_timeout: float, deadline: Deadline, *signals: Signal) -> AbstractContextManager[None]:
        """Makes reads in the block fail after ``idle_timeout`` seconds without data, at the deadline or on a signal."""

    @abc.abstractmethod
    def write(self, data: bytes) -> None:
        """Queues ``data`` without waiting. The next read reports a failure."""

    @abc.abstractmethod
    def close(self) -> None:
        """Closes the connection from any thread. The member notices immediately, even if a fork shares the socket."""

    @abc.abstractmethod
    async def _receive(self) -> bytes:
        """Waits for data. Returns no bytes at the end of the stream."""

    async def send(self, request: Request) -> Response:
        """Sends ``request`` and reads the status and headers of the response."""
        self.is_reusable = False
        self.write(_encode(request, self._origin))
        unread = self._unread
        while True:
            while (end := _END_OF_HEAD.search(unread)) is None:
                if len(unread) > MAX_HEAD_BYTES or (b"\n" in unread and not unread.startswith(b"HTTP/1.")):
                    raise TransportError(_NOT_HTTP)
                await self._fill()
            status, headers = _parse_head(unread[: end.start()].decode("latin-1"))
            del unread[: end.end()]
            if status >= 200 or status == 101:
                return Response(status, headers, b"", request.method)

    async def complete(self, head: Response) -> Response:
        """Reads the entire body of the response."""
        size = _body_size(head)
        if size is None:
            body = b"".join([chunk async for chunk in self.body(head)])
        else:
            body = await self.read_exactly(size)
            self._end_response(head)
        return Response(head.status, head.headers, body, head.method)

    async def body(self, head: Response) -> AsyncIterator[bytes]:
        """Yields the response body in chunks as they arrive."""
        if (size := _body_size(head)) is not None:
            yield await self.read_exactly(size)
        elif _is_chunked(head):
            while size := _size((await self._line()).partition(";")[0], 16):
                yield await self.read_exactly(size)
                await self._line()
            while await self._line():
                pass  # trailers
        else:
            while chunk := await self.read_exactly(len(self._unread)) or await self._receive():
                yield chunk
            return
        self._end_response(head)

    async def read_exactly(self, size: int) -> bytes:
        while len(self._unread) < size:
            await self._fill()
        data = bytes(self._unread[:size])
        del self._unread[:size]
        return data

    def _end_response(self, head: Response) -> None:
        self.is_reusable = not self._unread and "close" not in head.headers.get("connection", "").lower()

    async def _line(self) -> str:
        while (end := self._unread.find(b"\n")) < 0:
            if len(self._unread) > MAX_HEAD_BYTES:
                raise TransportError(_NOT_HTTP)
            await self._fill()
        return (await self.read_exactly(end + 1)).decode("latin-1").rstrip("\r\n")

    async def _fill(self) -> None:
        data = await self._receive()
        if not data:
            raise TransportError("the connection was closed")
        self._unread += data


def _encode(request: Request, origin: Origin) -> bytes:
    method, target, body, headers = request
    lines = [f"{method} {origin.prefix}{target} HTTP/1.1", f"Host: {origin.authority}"]
    for name, value in headers:
        lines.append(f"{name}: {value}")
    if body or method not in ("GET", "HEAD"):
        lines.append(f"Content-Length: {len(body)}")
    text = "".join(lines)
    if "\r" in text or "\n" in text:
        raise ValueError("a header or a resource contains a line break")
    return "\r\n".join(lines).encode("latin-1") + b"\r\n\r\n" + body


def _parse_head(text: str) -> tuple[int, dict[str, str]]:
    status_line, *lines = text.split("\n")
    version, _, rest = status_line.partition(" ")
    if not version.startswith("HTTP/1.") or not rest[:3].isdecimal():
        raise TransportError(_NOT_HTTP)
    headers = dict(map(_parse_header, lines))
    if version == "HTTP/1.0":
        headers.setdefault("connection", "close")
    return int(rest[:3]), headers


@functools.lru_cache(maxsize=64)  # Most lines are the same in every response.
def _parse_header(line: str) -> tuple[str, str]:
    name, _, value = line.partition(":")
    return name.lower(), value.strip()


def _is_chunked(head: Response) -> bool:
    return "chunked" in head.headers.get("transfer-encoding", "").lower()


def _body_size(head: Response) -> Optional[int]:
    """Returns ``None`` for a body that is chunked, or that ends with the connection."""
    if head.method == "HEAD" or head.status in (204, 304):
        return 0
    if "content-length" not in head.headers or _is_chunked(head):
        return None
    return _size(head.headers["content-length"], 10)


def _size(text: str, base: int) -> int:
    try:
        size = int(text, base)
    except ValueError:
        size = -1
    if size < 0:
        raise TransportError("the response has a malformed length")
    return size
