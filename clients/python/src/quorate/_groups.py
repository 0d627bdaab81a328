"""The live list of a group's members."""

from __future__ import annotations

import urllib.parse
from typing import Any, NamedTuple, Optional

from ._errors import QuorateError
from ._live_lists import AsyncLiveList, LiveList
from ._locks import Leader
from ._members import Members

SEQUENCE_DIGITS = 10


class GroupMember(NamedTuple):
    """One member of a group: the ``member`` and ``data`` that it passed to ``lead``.

    ``leads`` is whether it is a candidate; the first candidate is the leader. ``place`` is the name of its lock node,
    which is unique in the group. ``since`` is when it joined, in milliseconds since the Unix epoch.
    """

    id: str
    data: str
    leads: bool
    place: str
    since: int


def parse_leader(fields: Optional[dict[str, Any]]) -> Optional[Leader]:
    return None if fields is None else Leader(fields["id"], fields.get("data") or "", int(fields["fence"], 16))


class _GroupFormat:
    entries_field = "members"
    name_field = "place"

    def parse(self, fields: dict[str, Any]) -> GroupMember:
        return GroupMember(fields["id"], fields.get("data") or "", fields["leads"], fields["place"], fields["sinceMs"])

    def sort_key(self, name: str) -> str:
        return name[-SEQUENCE_DIGITS:] + name


class AsyncGroup(AsyncLiveList[GroupMember]):
    """The asyncio version of `Group`."""

    def __init__(self, members: Members, path: str) -> None:
        if not path.startswith("/") or {".", ".."} & set(path.split("/")):
            raise QuorateError(f"a group's path must be absolute, without . or .., not {path!r}", "BADARGUMENTS")
        # With ?path=, the response would also list the groups below it.
        super().__init__(members, "/groups" + urllib.parse.quote(path), _GroupFormat())

    @property
    def members(self) -> tuple[GroupMember, ...]:
        return self._entries

    @property
    def leader(self) -> Optional[Leader]:
        return parse_leader(self._leader)


class Group(LiveList[GroupMember]):
    """A live list of the members of a group, until it is closed. An outage keeps the last list. Thread-safe."""

    _async: AsyncGroup

    @property
    def members(self) -> tuple[GroupMember, ...]:
        """The members, in the order in which they joined."""
        return self._async.members

    @property
    def leader(self) -> Optional[Leader]:
        """The leader as of the last list, or ``None``. To act as the leader, hold ``lead`` instead."""
        return self._async.leader
