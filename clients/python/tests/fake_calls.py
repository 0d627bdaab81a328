"""A fake member that serves only /calls, record by record under the control of the test."""

from __future__ import annotations

import contextlib
import queue
import struct
import threading
from typing import NamedTuple

from members import WAIT_SECONDS
from websockets.exceptions import ConnectionClosed
from websockets.sync.server import ServerConnection, serve

CALL, CANCEL, PING, RESPONSE, PART, RESET, PONG = range(1, 8)

_RECORD = struct.Struct(">BIHI")


class Record(NamedTuple):
    """A record from the client."""

    socket: ServerConnection
    kind: int
    call_id: int
    lines: list[str]
    body: bytes

    def header(self, name: str) -> str:
        return dict(line.split(": ", 1) for line in self.lines[1:])[name]

    def encode_reply(self, kind: int, head: str = "", body: bytes = b"") -> bytes:
        return _RECORD.pack(kind, self.call_id, len(head), len(body)) + head.encode() + body

    def respond(self, head: str = "200\nQuorate-Version: 3", body: bytes = b"") -> None:
        self.socket.send(self.encode_reply(RESPONSE, head, body))


class FakeCallsMember:
    """Listens on loopback until it is closed, and answers pings, except on the sockets in ``silent``."""

    def __init__(self) -> None:
        self.sockets: list[ServerConnection] = []
        self.silent: list[ServerConnection] = []
        self.frame_sizes: list[int] = []  # in calls
        self.closed: queue.Queue[ServerConnection] = queue.Queue()
        self._records: queue.Queue[Record] = queue.Queue()
        self._server = serve(self._read, "127.0.0.1", 0, close_timeout=0)
        self.address = f"http://127.0.0.1:{self._server.socket.getsockname()[1]}"
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def __enter__(self) -> FakeCallsMember:
        return self

    def __exit__(self, *raised: object) -> None:
        self._server.shutdown()
        for socket in self.sockets:
            socket.close()

    def next(self) -> Record:
        """Returns the next call or cancellation."""
        return self._records.get(timeout=WAIT_SECONDS)

    def _read(self, socket: ServerConnection) -> None:
        self.sockets.append(socket)
        with contextlib.suppress(ConnectionClosed):
            while True:
                records = _parse(socket, socket.recv(decode=False))
                self.frame_sizes.append(sum(record.kind == CALL for record in records))
                for record in records:
                    if record.kind != PING:
                        self._records.put(record)
                    elif socket not in self.silent:
                        socket.send(record.encode_reply(PONG))
        self.closed.put(socket)


def _parse(socket: ServerConnection, frame: bytes) -> list[Record]:
    records = []
    while frame:
        kind, call_id, head_size, body_size = _RECORD.unpack_from(frame)
        body_at = _RECORD.size + head_size
        lines = frame[_RECORD.size : body_at].decode().split("\n")
        records.append(Record(socket, kind, call_id, lines, frame[body_at : body_at + body_size]))
        frame = frame[body_at + body_size :]
    return records
