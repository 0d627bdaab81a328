"""The connection of a blocking call, which reads and writes on the calling thread."""

from __future__ import annotations

import asyncio
import contextlib
import math
import os
import select
import socket
import ssl
import time
from collections.abc import Iterator, Sequence
from typing import Optional

from ._messages import READ_BYTES, Connection, Origin, TransportError, is_transport_failure
from ._runtime import Deadline, Interrupted, Signal, is_any_set

# Below the limit of poll(2), whose timeout is a 32-bit number of milliseconds.
MAX_POLL_SECONDS = 3600.0


class _TlsStream:
    """TLS in memory, as in asyncio. Unlike with an `ssl.SSLSocket`, another thread may shut the socket down."""

    def __init__(self, context: ssl.SSLContext, host: str) -> None:
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        self._awaits_response = False  # saves a read that must fail

    @property
    def has_input(self) -> bool:
        return self._incoming.pending > 0

    async def handshake(self, connected: socket.socket) -> None:
        loop = asyncio.get_running_loop()
        while not self._continue_handshake():
            await loop.sock_sendall(connected, self._outgoing.read())
            data = await loop.sock_recv(connected, READ_BYTES)
            if not data:
                raise TransportError("the connection was closed during the TLS handshake")
            self._incoming.write(data)
        await loop.sock_sendall(connected, self._outgoing.read())

    def _continue_handshake(self) -> bool:
        """Returns whether the handshake is complete."""
        try:
            self._tls.do_handshake()
        except ssl.SSLWantReadError:
            return False
        return True

    def encrypt(self, data: bytes) -> bytes:
        self._awaits_response = True
        unwritten = memoryview(data)
        while unwritten:
            unwritten = unwritten[self._tls.write(unwritten) :]
        return self._outgoing.read()

    def feed(self, data: bytes) -> None:
        self._awaits_response = False
        self._incoming.write(data)

    def decrypt(self) -> Optional[bytes]:
        """Returns one record, no bytes at the end of the stream, or ``None`` if it needs more input."""
        if self._awaits_response:
            return None
        try:
            return self._tls.read(READ_BYTES)  # larger than a record
        except ssl.SSLWantReadError:
            return None
        except ssl.SSLZeroReturnError:
            return b""

    def pending_output(self) -> bytes:
        """Returns what TLS itself must send, as in a renegotiation."""
        return self._outgoing.read()


class BlockingConnection(Connection):
    """Used by one thread at a time. Its coroutines block instead of suspending.

    The socket is non-blocking and all waiting happens in one poll, which gevent and eventlet make cooperative.
    """

    @classmethod
    async def open(cls, ip: str, port: int, host: str, origin: Origin, tls: Optional[ssl.SSLContext]) -> Connection:
        """Runs in the background loop, where it can be cancelled."""
        stream = _TlsStream(tls, host) if tls else None
        opened = socket.socket(socket.AF_INET6 if ":" in ip else socket.AF_INET)
        try:
            opened.setblocking(False)
            opened.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            await asyncio.get_running_loop().sock_connect(opened, (ip, port))
            if stream is not None:
                await stream.handshake(opened)
        except BaseException:
            opened.close()
            raise
        return cls(origin, tls, opened, stream)

    def __init__(
        self, origin: Origin, tls: Optional[ssl.SSLContext], connected: socket.socket, stream: Optional[_TlsStream]
    ) -> None:
        super().__init__(origin, tls)
        self._socket = connected
        self._stream = stream
        self._process = os.getpid()
        self._is_closed = False
        self._shutdowns: set[object] = set()  # in progress; they must not reach a reused file descriptor
        self._unsent = memoryview(b"")
        self._idle_timeout = math.inf
        self._deadline = Deadline(None)
        self._signals: Sequence[Signal] = ()
        self._received_at = 0.0
        self._check_at = math.inf  # the earliest time at which a limit can expire

    def __del__(self) -> None:
        self._socket.close()  # The caller may have stopped waiting just as the connection opened.

    def is_open(self) -> bool:
        try:
            self._socket.recv(1)  # Anything on an idle connection announces its end.
        except BlockingIOError:
            return self._stream is None or not self._stream.has_input
        except OSError as e:
            if not is_transport_failure(e):
                raise
        return False

    @contextlib.contextmanager
    def limited(self, idle_timeout: float, deadline: Deadline, *signals: Signal) -> Iterator[None]:
        self._idle_timeout, self._deadline, self._signals = idle_timeout, deadline, signals
        self._received_at = time.monotonic()
        self._check_at = self._received_at + min(idle_timeout, deadline.left)
        subscriptions = [signal.subscribe(self._shut_down) for signal in signals]
        try:
            yield
        finally:
            for unsubscribe in subscriptions:
                unsubscribe()
            if self._unsent or is_any_set(signals):  # The signal's thread may still be about to shut it down.
                self.is_reusable = False

    def write(self, data: bytes) -> None:
        self._queue(data if self._stream is None else self._stream.encrypt(data))

    def close(self) -> None:
        if self._process == os.getpid():
            self._shut_down()
            self._is_closed = True
            if not self._shutdowns:  # Otherwise __del__ closes it.
                self._socket.close()

    async def _receive(self) -> bytes:
        stream = self._stream
        if stream is None:
            return self._receive_from_socket()
        while (plaintext := stream.decrypt()) is None:
            if output := stream.pending_output():
                self._queue(output)
            data = self._receive_from_socket()
            if not data:
                return data
            stream.feed(data)
        return plaintext

    def _receive_from_socket(self) -> bytes:
        """Also sends the queued data, since a member may respond before it has read the entire request."""
        while True:
            if self._unsent:
                self._send_some()
            _poll(self._socket, bool(self._unsent), min(self._seconds_left(), MAX_POLL_SECONDS))
            if is_any_set(self._signals):
                raise Interrupted
            try:
                data = self._socket.recv(READ_BYTES)
            except BlockingIOError:
                continue
            self._received_at = time.monotonic()
            return data

    def _seconds_left(self) -> float:
        """Returns how long to wait for data. Raises `TransportError` if a limit has expired."""
        now = time.monotonic()
        if now >= self._check_at:
            idle = now - self._received_at
            self._check_at = now + min(self._idle_timeout - idle, self._deadline.left)
            if now >= self._check_at:
                raise TransportError(f"no response for {idle:.1f} s")
        return self._check_at - now

    def _queue(self, data: bytes) -> None:
        self._unsent = memoryview(bytes(self._unsent) + data if self._unsent else data)

    def _send_some(self) -> None:
        try:
            self._unsent = self._unsent[self._socket.send(self._unsent) :]
        except BlockingIOError:
            pass
        except (BrokenPipeError, ConnectionResetError):
            self._unsent = memoryview(b"")  # A response or a TLS alert may have arrived first.

    def _shut_down(self) -> None:
        """Ends the poll of the calling thread. A forked child shares the socket, and must leave it open."""
        if self._process == os.getpid():
            shutdown = object()
            self._shutdowns.add(shutdown)
            if not self._is_closed:
                with contextlib.suppress(OSError):
                    self._socket.shutdown(socket.SHUT_RDWR)
            self._shutdowns.remove(shutdown)


def _poll(connected: socket.socket, is_sending: bool, seconds: float) -> None:
    """Waits until the socket is readable, or writable if ``is_sending``."""
    if hasattr(select, "poll"):  # select(2) rejects high file descriptors. Windows and eventlet have only that.
        poll = select.poll()
        poll.register(connected, select.POLLIN | select.POLLOUT if is_sending else select.POLLIN)
        poll.poll(seconds * 1000)
    else:
        select.select([connected], [connected] if is_sending else [], [], seconds)
