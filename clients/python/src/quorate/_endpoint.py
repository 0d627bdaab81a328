"""Opens and pools the connections to one member."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import ipaddress
import os
import socket
import ssl
import time
import urllib.parse
from typing import Optional, Union

from ._blocking_connection import BlockingConnection
from ._loop_connection import LoopConnection
from ._messages import Connection, Origin
from ._runtime import BlockingCall, Interrupted, call_later, is_blocking, race
from ._tls import Tls, current_context

MAX_IDLE_CONNECTIONS = 32
IDLE_SECONDS = 15.0


class _Pool:
    """Idle connections, which close after `IDLE_SECONDS`. Lock-free: the thread that removes a connection owns it."""

    def __init__(self) -> None:
        self._idle: list[Connection] = []  # the oldest first
        self._has_timer = False

    def take(self) -> Optional[Connection]:
        try:
            return self._idle.pop()
        except IndexError:
            return None

    def add(self, connection: Connection) -> None:
        if len(self._idle) >= MAX_IDLE_CONNECTIONS:
            connection.close()
            return
        connection.idle_since = time.monotonic()
        self._idle.append(connection)
        self._start_timer(IDLE_SECONDS)

    def close(self) -> None:
        while (connection := self.take()) is not None:
            connection.close()

    def _start_timer(self, seconds: float) -> None:
        if not self._has_timer:
            self._has_timer = True
            call_later(seconds, self._close_expired)

    def _close_expired(self) -> None:
        self._has_timer = False
        for connection in list(self._idle):
            left = connection.idle_since + IDLE_SECONDS - time.monotonic()
            if left > 0:
                self._start_timer(left)
                return
            with contextlib.suppress(ValueError):  # A call has taken it.
                self._idle.remove(connection)
                connection.close()


class Endpoint:
    """The address of one member, with a pool for each event loop and one for blocking calls. Thread-safe."""

    def __init__(self, address: str, tls: Tls) -> None:
        self.address = address
        self._url = urllib.parse.urlsplit(address)
        self._tls = (tls or current_context(None)) if self._url.scheme == "https" else None
        self._host = self._url.hostname or ""
        self._origin = Origin(self._url.netloc.encode("idna").decode(), self._url.path)
        self._port = self._url.port or (443 if self._tls else 80)
        self._resolve = functools.partial(socket.getaddrinfo, self._host, self._port, type=socket.SOCK_STREAM)
        self._resolve_off_loop = None if _is_ip_address(self._host) else BlockingCall("quorate-dns", self._resolve)
        self._pools: dict[Union[asyncio.AbstractEventLoop, int], _Pool] = {}  # by process ID for blocking calls

    async def connect(self, seconds: float, *, for_blocking_call: bool = False) -> Connection:
        """Opens a connection. ``seconds`` is divided among the host's IP addresses; the caller enforces the total."""
        kind = BlockingConnection if for_blocking_call else LoopConnection
        candidates = await self._resolve_off_loop() if self._resolve_off_loop else self._resolve()
        *others, last = [str(candidate[4][0]) for candidate in candidates]
        for ip in others:
            with contextlib.suppress(OSError, Interrupted):
                opening = kind.open(ip, self._port, self._host, self._origin, self._tls_context())
                return await race(opening, seconds / len(candidates))
        return await kind.open(last, self._port, self._host, self._origin, self._tls_context())

    def take_idle(self) -> Optional[Connection]:
        pool = self._pool()
        while (connection := pool.take()) is not None:
            if connection.tls is self._tls_context() and connection.is_open():
                return connection
            connection.close()
        return None

    def release(self, connection: Connection) -> None:
        """Returns the connection to the pool, or closes it."""
        if connection.is_reusable:
            self._pool().add(connection)
        else:
            connection.close()

    def close_idle(self) -> None:
        for pool in list(self._pools.values()):
            pool.close()

    def _tls_context(self) -> Optional[ssl.SSLContext]:
        return current_context(self._tls) if self._tls else None

    def _pool(self) -> _Pool:
        owner = os.getpid() if is_blocking() else asyncio.get_running_loop()
        if owner not in self._pools:
            for other in list(self._pools):
                if not isinstance(other, int) and other.is_closed():
                    self._pools.pop(other, None)
            self._pools.setdefault(owner, _Pool())
        return self._pools[owner]


def _is_ip_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True
