"""Many concurrent requests on one WebSocket. See docs/using/calls.md. Confined to the background loop."""

from __future__ import annotations

import collections
import functools
import struct
import time
from typing import Optional

from websockets.asyncio.client import ClientConnection
from websockets.exceptions import ConnectionClosed

from ._dialer import NO_STATUS, UpgradeRefused, send_now
from ._exchange import Exchange
from ._messages import Request, Response
from ._runtime import Interrupted, Signal, race

# A member's limits. It rejects a wait at 750 calls in flight, and another call at 1,000.
MAX_BODY_BYTES = 64 << 10
MAX_HEAD_BYTES = 16 << 10
MAX_HEADERS = 100
MAX_CALLS = 900
MAX_CALLS_FOR_WAIT = 700
MAX_FRAME_BYTES = 128 << 10

# While calls are in flight, a silent socket gets a ping, and is closed if the silence continues.
PING_SECONDS = 2.0
PONG_SECONDS = 5.0
FIRST_PONG_SECONDS = 2.0

_RECORD = struct.Struct(">BIHI")  # kind, ID, head length, body length
_CALL, _CANCEL, _PING, _RESPONSE, _PART, _RESET = range(1, 7)


def encode_head(request: Request) -> Optional[bytes]:
    """Returns ``None`` if the request is too large for a call."""
    lines = [f"{request.method} {request.target}", *map(": ".join, request.headers)]
    head = "\n".join(lines).encode("latin-1")
    if head.count(b"\n") >= len(lines):
        raise ValueError("a header contains a line break")
    fits = len(request.body) <= MAX_BODY_BYTES and len(head) <= MAX_HEAD_BYTES and len(lines) <= MAX_HEADERS
    return head if fits else None


class CallSocket:
    """Queues calls until its connection is open and has capacity. A cancelled call is in flight until its response."""

    def __init__(self) -> None:
        self.queued: collections.deque[tuple[Exchange, bytes]] = collections.deque()  # each with its head
        self.closed = Signal()  # ends its connection
        self._connection: Optional[ClientConnection] = None
        self._in_flight: dict[int, Exchange] = {}
        self._parts: dict[int, list[bytes]] = {}
        self._last_id = 0
        self._created_at = self._received_at = time.monotonic()
        self._has_received = False
        self._pinged_at = 0.0

    @property
    def is_busy(self) -> bool:
        return bool(self._in_flight) or any(not exchange.is_withdrawn for exchange, _ in self.queued)

    @property
    def has_capacity_for_wait(self) -> bool:
        return len(self._in_flight) + len(self.queued) < MAX_CALLS_FOR_WAIT

    def is_idle(self, seconds: float) -> bool:
        """Whether it has no calls, and has received nothing for this long."""
        return not self.is_busy and time.monotonic() - self._received_at >= seconds

    def is_mute(self, seconds: float) -> bool:
        """Whether it is at least this old and has never received a frame, not even the pong after its handshake."""
        return not self._has_received and time.monotonic() - self._created_at >= seconds

    def flush(self) -> None:
        """Sends the queued calls, in as few frames as possible."""
        connection, queued, in_flight = self._connection, self.queued, self._in_flight
        if connection is None or connection.transport.is_closing():
            return
        frame = bytearray()
        while queued and len(in_flight) < MAX_CALLS:
            exchange, head = queued.popleft()
            if not exchange.begin_sending():
                continue
            call_id = self._last_id = (self._last_id + 1) & 0xFFFFFFFF
            in_flight[call_id] = exchange
            exchange.cancel_in_loop = functools.partial(self._send_empty, _CANCEL, call_id)
            body = exchange.request.body
            record = _RECORD.pack(_CALL, call_id, len(head), len(body)) + head + body
            if len(frame) + len(record) > MAX_FRAME_BYTES:
                send_now(connection, bytes(frame))
                frame.clear()
            frame += record
        if frame:
            send_now(connection, bytes(frame))

    async def serve(self, connection: ClientConnection) -> None:
        """Sends the queued calls and delivers responses, until it raises `ConnectionError`."""
        await self._await_first_pong(connection)
        self._connection = connection
        try:
            while True:
                if self.queued:
                    self.flush()
                self._receive(await connection.recv(decode=False))
        except ConnectionClosed:
            raise ConnectionError("the connection was closed") from None
        except (ValueError, struct.error):
            raise ConnectionError("the response is not a record of /calls") from None
        finally:
            self._connection = None

    def check_liveness(self) -> bool:
        """Returns false if a ping has gone unanswered. Call it periodically."""
        now = time.monotonic()
        if self._pinged_at > self._received_at:
            return now - self._pinged_at < PONG_SECONDS
        if self._connection is not None:
            for exchange, _ in self.queued:  # They wait for capacity, not for a connection.
                exchange.active_at = max(exchange.active_at, self._received_at)
            if self._in_flight and now - self._received_at >= PING_SECONDS:
                self._pinged_at = now
                self._send_empty(_PING, 0)
        return True

    def fail(self, failure: Exception) -> None:
        exchanges = [*self._in_flight.values(), *(exchange for exchange, _ in self.queued)]
        self._in_flight.clear()
        self.queued.clear()
        for exchange in exchanges:
            exchange.fail(failure)

    async def _await_first_pong(self, connection: ClientConnection) -> None:
        """Raises `UpgradeRefused` if a proxy has accepted the upgrade, but closes the socket or drops its frames."""
        send_now(connection, _RECORD.pack(_PING, 0, 0, 0))
        try:
            self._receive(await race(connection.recv(decode=False), FIRST_PONG_SECONDS))
        except ConnectionClosed:
            raise UpgradeRefused(Response(NO_STATUS, {})) from None
        except (Interrupted, ValueError, struct.error):
            raise UpgradeRefused(Response(101, {})) from None

    def _send_empty(self, kind: int, call_id: int) -> None:
        if self._connection is not None:
            send_now(self._connection, _RECORD.pack(kind, call_id, 0, 0))

    def _receive(self, frame: bytes) -> None:
        self._received_at, self._has_received = time.monotonic(), True
        end = 0
        while end < len(frame):
            kind, call_id, head_size, body_size = _RECORD.unpack_from(frame, end)
            head_at = end + _RECORD.size
            body_at = head_at + head_size
            end = body_at + body_size
            if end > len(frame):
                raise ValueError("the frame ends within a record")
            exchange = self._in_flight.get(call_id)
            if exchange is None:
                continue  # a pong
            body = frame[body_at:end]
            if kind == _RESPONSE:
                if call_id in self._parts:
                    body = b"".join([*self._parts.pop(call_id), body])
                status, *lines = frame[head_at:body_at].decode("latin-1").split("\n")
                response = Response(int(status), dict(map(_parse_header, lines)), body, exchange.request.method)
                del self._in_flight[call_id]
                exchange.succeed(response)
            elif kind == _PART:
                self._parts.setdefault(call_id, []).append(body)
                exchange.active_at = self._received_at
            elif kind == _RESET:
                self._parts.pop(call_id, None)


@functools.lru_cache(maxsize=256)  # Most lines are the same in every response.
def _parse_header(line: str) -> tuple[str, str]:
    name, _, value = line.partition(":")
    return name.lower(), value.strip()
