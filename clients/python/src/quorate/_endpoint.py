"""The connections to one member: chooses the envelope of each request, and replaces connections that have failed."""

from __future__ import annotations

import collections
import os
import ssl
import time
from typing import Literal, Optional

from ._calls import CallSocket, encode_head
from ._dialer import NO_STATUS, Dialer, UpgradeRefused
from ._exchange import Exchange
from ._plain_http import IDLE_SECONDS, HttpPool
from ._runtime import Interrupted, Signal, call_in_background, race, sleep, spawn
from ._tls import Tls

Transport = Literal["websocket", "http"]

CHECK_SECONDS = 1.0

# Younger connections survive a failed attempt, so that an overloaded member gets few handshakes.
MIN_AGE_SECONDS = 1.0

# Calls use plain HTTP for this long after a refused upgrade. An expired token or a restart passes sooner.
REFUSAL_SECONDS = 60.0
TRANSIENT_REFUSAL_SECONDS = 5.0
_TRANSIENT = (NO_STATUS, 401, 429, 502, 503, 504)


class Endpoint:
    """Starts exchanges with one member. Thread-safe without a lock."""

    def __init__(self, address: str, tls: Tls) -> None:
        self.dialer = Dialer(address, tls)
        self._by_process: dict[int, _Inbox] = {}  # A forked child must not use its parent's connections.

    def start(self, exchange: Exchange) -> None:
        process = os.getpid()
        inbox = self._by_process.get(process) or self._by_process.setdefault(process, _Inbox(self.dialer))
        inbox.add(exchange, encode_head(exchange.request) if exchange.kind in ("call", "wait") else None)

    def close_idle(self) -> None:
        """Closes the connections once their requests have ended."""
        inbox = self._by_process.get(os.getpid())
        if inbox is not None and inbox.connections is not None:
            inbox.connections.retired.set()


class _Inbox:
    """Hands exchanges from any thread to the background loop, with one wake-up for all that are waiting."""

    def __init__(self, dialer: Dialer) -> None:
        self.connections: Optional[_Connections] = None
        self._dialer = dialer
        self._waiting: collections.deque[tuple[Exchange, Optional[bytes]]] = collections.deque()
        self._wake_ups: list[None] = []  # not empty once a `_drain` is scheduled; each `_drain` replaces the list

    def add(self, exchange: Exchange, head: Optional[bytes]) -> None:
        self._waiting.append((exchange, head))
        wake_ups = self._wake_ups
        if not wake_ups:
            call_in_background(self._drain)
            wake_ups.append(None)  # last, because a signal handler may interrupt this method, and make a call

    def _drain(self) -> None:
        self._wake_ups = []
        connections = None
        while self._waiting:
            exchange, head = self._waiting.popleft()
            if not exchange.is_withdrawn:
                connections = connections or self._current()
                connections.start(exchange, head)
        if connections is not None:
            connections.flush()

    def _current(self) -> _Connections:
        current, tls = self.connections, self._dialer.tls_context()
        if current is not None:
            if current.tls is tls and not current.retired.is_set:
                return current
            current.retired.set()
        self.connections = _Connections(self._dialer, tls, current.refused_until if current else 0.0)
        return self.connections


class _Connections:
    """A socket for calls and a pool for plain HTTP, each opened on demand. Confined to the background loop.

    They are retired together, because whatever has silenced one connection has probably silenced the others. Retired
    connections get no new requests, and close after their last one.
    """

    def __init__(self, dialer: Dialer, tls: Optional[ssl.SSLContext], refused_until: float) -> None:
        self.tls = tls
        self.refused_until = refused_until
        self.retired = Signal()  # Any thread may set it.
        self._dialer = dialer
        self._rotation = dialer.rotation
        self._socket: Optional[CallSocket] = None
        self._pool: Optional[HttpPool] = None
        self._opened_at = self._used_at = time.monotonic()
        spawn(self._supervise())

    def start(self, exchange: Exchange, head: Optional[bytes]) -> None:
        """Queues a call until `flush`. Without the ``head`` of a call, it uses plain HTTP."""
        exchange.retire_connections = self._retire_after_failure
        self._used_at = now = time.monotonic()
        if head is not None and now >= self.refused_until:
            if self._socket is None:
                self._socket = CallSocket()
                spawn(self._run_socket(self._socket, exchange))
            # Other waits could keep a wait in the queue for longer than its timeout.
            if exchange.kind != "wait" or self._socket.has_capacity_for_wait:
                self._socket.queued.append((exchange, head))
                return
        self._pool = self._pool or HttpPool(self._dialer, self.tls)
        self._pool.start(exchange)

    def flush(self) -> None:
        if self._socket is not None:
            self._socket.flush()

    def _retire_after_failure(self) -> None:
        """Behind a load balancer or a host name, only a new connection can reach another member. Thread-safe."""
        if not self.retired.is_set and time.monotonic() - self._opened_at >= MIN_AGE_SECONDS:
            socket = self._socket
            if socket is not None and socket.is_mute(MIN_AGE_SECONDS):  # A proxy may drop only WebSocket traffic.
                self.refused_until = time.monotonic() + REFUSAL_SECONDS
            self._dialer.rotate_from(self._rotation)
            self.retired.set()

    async def _run_socket(self, socket: CallSocket, first: Exchange) -> None:
        # A proxy sees only the upgrade, and may require credentials.
        headers = [header for header in first.request.headers if header[0] == "Authorization"]
        failure: Exception = ConnectionError("no response to a ping")
        try:
            connection = await race(self._dialer.open_websocket("/calls", headers, self.tls), None, socket.closed)
            try:
                await race(socket.serve(connection), None, socket.closed)
            finally:
                spawn(connection.close())
        except Interrupted:
            pass
        except Exception as e:
            failure = e
        if socket is not self._socket:  # It was idle.
            return
        self._socket = None
        if isinstance(failure, UpgradeRefused):
            self._use_plain_http(socket, failure.response.status)
        else:
            self._retire_after_failure()
            socket.fail(failure)

    def _use_plain_http(self, refused: CallSocket, status: int) -> None:
        self.refused_until = time.monotonic() + (TRANSIENT_REFUSAL_SECONDS if status in _TRANSIENT else REFUSAL_SECONDS)
        for exchange, _ in refused.queued:
            if not exchange.is_withdrawn:
                self.start(exchange, None)

    async def _supervise(self) -> None:
        while self._is_busy() or not self.retired.is_set:
            await sleep(CHECK_SECONDS, *(() if self.retired.is_set else (self.retired,)))
            if self._socket is not None:
                self._check_socket(self._socket)
            if self._is_busy():
                self._used_at = time.monotonic()
            elif time.monotonic() - self._used_at >= IDLE_SECONDS:
                self.retired.set()
        self._close_idle_socket()
        if self._pool is not None:
            await self._pool.close()

    def _check_socket(self, socket: CallSocket) -> None:
        if not socket.check_liveness():
            self._retire_after_failure()
            self.retired.set()
            socket.closed.set()
        elif socket.is_idle(IDLE_SECONDS):  # A NAT would drop it silently, even while heartbeats use the pool.
            self._close_idle_socket()

    def _close_idle_socket(self) -> None:
        socket, self._socket = self._socket, None
        if socket is not None:
            socket.closed.set()

    def _is_busy(self) -> bool:
        return any(each is not None and each.is_busy for each in (self._socket, self._pool))
