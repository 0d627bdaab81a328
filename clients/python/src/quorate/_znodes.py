"""The data model: znodes, their metadata and ACLs."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Sequence
from typing import Any, Literal, NamedTuple, Optional, Union

from ._messages import Headers, Response

Data = Union[bytes, str]
Permission = Literal["read", "write", "create", "delete", "admin"]

DEFAULT_CONTENT_TYPE = "application/octet-stream"


class _ZnodeFields(NamedTuple):
    path: str
    data: bytes
    version: int


class Znode(_ZnodeFields):
    """The result of reading a znode: a tuple of ``path``, ``data`` and ``version``, which counts the data's changes.

    ``content_type`` is that of the last write, by default ``application/octet-stream``. It is not part of the tuple.
    """

    content_type = DEFAULT_CONTENT_TYPE

    def __new__(cls, path: str, data: bytes, version: int, content_type: str = DEFAULT_CONTENT_TYPE) -> Znode:
        znode = tuple.__new__(cls, (path, data, version))
        if content_type != DEFAULT_CONTENT_TYPE:  # Most znodes then need no dictionary.
            znode.content_type = content_type
        return znode

    @property
    def text(self) -> str:
        return self.data.decode()


class Stat(NamedTuple):
    """The metadata of a znode, as in ZooKeeper.

    Times are milliseconds since the Unix epoch. ``ephemeral_owner`` is the ID of the owning session, or 0.
    """

    czxid: int
    mzxid: int
    pzxid: int
    ctime: int
    mtime: int
    version: int
    cversion: int
    aversion: int
    ephemeral_owner: int
    data_length: int
    num_children: int


class AclEntry(NamedTuple):
    """An ACL entry, such as ``AclEntry("world", "anyone", ["read"])``."""

    scheme: str
    id: str
    perms: Sequence[Permission]


# The JSON fields in the order of Stat.
STAT_FIELDS = (*Stat._fields[:8], "ephemeralOwner", "dataLength", "numChildren")


def znode_of(path: str, response: Response) -> Znode:
    """Parses the response to a ``GET`` of the data."""
    content_type = response.headers.get("content-type", DEFAULT_CONTENT_TYPE)
    return Znode(path, response.body, int(response.header("Quorate-Version")), content_type)


def acl_json(acl: Iterable[AclEntry]) -> list[dict[str, Any]]:
    return [{"scheme": scheme, "id": id, "perms": list(perms)} for scheme, id, perms in acl]


def as_bytes(data: Data) -> bytes:
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, (bytes, bytearray, memoryview)):
        return bytes(data)
    raise TypeError(f"data must be str or bytes, not {type(data).__name__}: convert it with str() or json.dumps()")


def value_fields(data: Data, content_type: Optional[str]) -> dict[str, Any]:
    """Returns the fields of a ``POST /txn`` operation that writes this value."""
    fields = {"dataBase64": base64.b64encode(as_bytes(data)).decode()}
    if content_type is None:
        return fields
    if not isinstance(content_type, str) or not (content_type.isascii() and content_type.isprintable()):
        raise ValueError(f"content_type must be printable ASCII, such as 'application/json', not {content_type!r}")
    return {**fields, "contentType": content_type}


def content_type_headers(content_type: Optional[str]) -> Headers:
    return () if content_type is None else [("Content-Type", content_type)]
