"""Distinguishes the takeover of a service instance from its deletion."""

from __future__ import annotations

from typing import Literal, Optional


class Ownership:
    """Follows the events of an instance's znode. A registration returns after a takeover, but not after a delete.

    A takeover is a deletion and a creation with the same zxid. If the watch has missed it, the field ``process`` shows
    it. Other writers of the znode may omit that field.
    """

    def __init__(self, process: str) -> None:
        self._process = process
        self._state: Literal["owned", "deleted", "replaced"] = "owned"
        self._deletion_zxid = -1

    @property
    def is_owned(self) -> bool:
        return self._state == "owned"

    @property
    def is_replaced(self) -> bool:
        return self._state == "replaced"

    def on_deleted(self, zxid: int) -> None:
        if self._state != "deleted":
            self._deletion_zxid = zxid
        if self._state == "owned":
            self._state = "deleted"

    def on_created(self, zxid: int, process: Optional[str]) -> None:
        if zxid == self._deletion_zxid:
            self._state = "replaced"
        elif process is None:
            self._state = "owned"
        self.on_data(process)

    def on_data(self, process: Optional[str]) -> None:
        if process == self._process:
            self._state = "owned"
        elif process is not None and self._state == "owned":
            self._state = "replaced"
