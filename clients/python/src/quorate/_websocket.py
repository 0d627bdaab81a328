"""The client side of the WebSocket protocol (RFC 6455), for text messages and without extensions."""

from __future__ import annotations

import base64
import hashlib
import os
from collections.abc import AsyncIterator

from ._messages import Connection, Headers, Request, Response

_ACCEPT_SUFFIX = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
_CONTINUATION, _TEXT, _PING, _PONG = 0, 1, 9, 10
_FINAL = _MASKED = 0x80


async def handshake(connection: Connection, target: str, headers: Headers) -> Response:
    """Upgrades the connection if the returned status is 101. The body of any other response is unread."""
    key = base64.b64encode(os.urandom(16))
    upgrade = [
        ("Connection", "Upgrade"),
        ("Upgrade", "websocket"),
        ("Sec-WebSocket-Version", "13"),
        ("Sec-WebSocket-Key", key.decode()),
    ]
    head = await connection.send(Request("GET", target, b"", [*headers, *upgrade]))
    accept = base64.b64encode(hashlib.sha1(key + _ACCEPT_SUFFIX, usedforsecurity=False).digest()).decode()
    if head.status == 101 and head.headers.get("sec-websocket-accept") != accept:
        raise ConnectionError("the WebSocket handshake is invalid")
    return head


def encode(payload: bytes, opcode: int = _TEXT) -> bytes:
    size, mask = len(payload), os.urandom(4)
    if size < 126:
        length = bytes([_MASKED | size])
    elif size < 1 << 16:
        length = bytes([_MASKED | 126]) + size.to_bytes(2, "big")
    else:
        length = bytes([_MASKED | 127]) + size.to_bytes(8, "big")
    return bytes([_FINAL | opcode]) + length + mask + bytes(byte ^ mask[i % 4] for i, byte in enumerate(payload))


async def messages(connection: Connection) -> AsyncIterator[bytes]:
    """Yields text messages and responds to pings, until a close frame or an unsupported one."""
    fragments: list[bytes] = []
    while True:
        first, size = await connection.read_exactly(2)
        opcode = first & ~_FINAL
        if opcode not in (_CONTINUATION, _TEXT, _PING, _PONG) or size & _MASKED:
            return
        if size >= 126:
            size = int.from_bytes(await connection.read_exactly(2 if size == 126 else 8), "big")
        payload = await connection.read_exactly(size)
        if opcode == _PING:
            connection.write(encode(payload, _PONG))
        elif opcode != _PONG:
            fragments.append(payload)
            if first & _FINAL:
                yield b"".join(fragments)
                fragments = []
