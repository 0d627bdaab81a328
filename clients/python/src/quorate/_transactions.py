"""Atomic multi-operation transactions."""

from __future__ import annotations

from collections.abc import Awaitable, Iterable
from typing import Any, Callable, Optional, Union

from ._ephemerals import Operation
from ._errors import ConditionFailedError
from ._queues import AsyncItem, Item
from ._runtime import run
from ._znodes import AclEntry, Data, acl_json, as_base64

Condition = dict[str, Any]
Commit = Callable[[list[Operation], Optional[float], list[Condition]], Awaitable[dict[str, Any]]]


def create_operation(
    path: str, data: Data, ephemeral: bool, sequential: bool, acl: Optional[Iterable[AclEntry]]
) -> Operation:
    mode = "ephemeral" if ephemeral else "persistent"
    operation = {"create": path, "sequential": sequential, "mode": mode, "parents": True, "dataBase64": as_base64(data)}
    return operation if acl is None else {**operation, "acl": acl_json(acl)}


class Operations:
    """A list of operations that are applied atomically.

    After a successful commit, ``results`` holds one entry per operation: the path of a created znode, the new value of
    a counter, or ``None``. If a condition is false, nothing is applied and ``succeeded`` stays false;
    a ``with`` block then raises `ConditionFailedError`, unless the transaction has ``check=False``.
    """

    def __init__(self, send: Commit, timeout: Optional[float] = None, check: bool = True) -> None:
        self.results: list[Union[str, int, None]] = []
        self.succeeded = False
        self._conditions: list[Condition] = []
        self._send = send
        self._timeout = timeout
        self._is_checked = check
        self._operations: list[Operation] = []
        self._items: list[AsyncItem] = []

    def if_version(self, path: str, version: int) -> None:
        self._conditions.append({"path": path, "version": version})

    def if_exists(self, path: str) -> None:
        self._conditions.append({"path": path, "exists": True})

    def if_absent(self, path: str) -> None:
        self._conditions.append({"path": path, "exists": False})

    def create(
        self,
        path: str,
        data: Data = b"",
        *,
        ephemeral: bool = False,
        sequential: bool = False,
        acl: Optional[Iterable[AclEntry]] = None,
    ) -> None:
        self._operations.append(create_operation(path, data, ephemeral, sequential, acl))

    def set(self, path: str, data: Data, *, version: int = -1) -> None:
        self._operations.append({"set": path, "version": version, "dataBase64": as_base64(data)})

    def delete(self, path: str, *, version: int = -1, recursive: bool = False) -> None:
        self._operations.append({"delete": path, "version": version, "recursive": recursive})

    def check(self, path: str, *, version: int = -1) -> None:
        """Fails the transaction unless ``path`` exists and has this version."""
        self._operations.append({"check": path, "version": version})

    def add(self, path: str, amount: int = 1) -> None:
        """Adds to a counter."""
        self._operations.append({"add": path, "amount": amount})

    def done(self, item: Union[Item, AsyncItem]) -> None:
        """Acknowledges a queue item in this transaction, so that the writes are applied exactly once for that item."""
        taken = item._async if isinstance(item, Item) else item
        self._items.append(taken)
        self._operations.append(taken._operation())

    async def _commit(self) -> None:
        if not self._operations and not self._conditions:
            self.succeeded = True
            return
        try:
            response = await self._send(self._operations, self._timeout, self._conditions)
        finally:
            for item in self._items:
                item._lease.ended.set()  # After a failure, the item is redelivered when its lease expires.
        self.succeeded = response.get("succeeded", True)
        self.results = [one.get("value", one["path"] if one["op"] == "create" else None) for one in response["results"]]
        for item in self._items:
            item._is_settled = self.succeeded

    async def _commit_block(self) -> None:
        await self._commit()
        if self._is_checked and not self.succeeded:
            paths = ", ".join(dict.fromkeys(str(condition["path"]) for condition in self._conditions))
            detail = f"a condition on {paths} is false, so nothing was applied; to test succeeded, pass check=False"
            raise ConditionFailedError(detail, "CONFLICT", 200)


class AsyncTransaction(Operations):
    """An atomic transaction, committed at the end of an ``async with`` block or by `commit`."""

    async def commit(self) -> bool:
        """Returns false if a condition is false, in which case nothing was applied."""
        await self._commit()
        return self.succeeded

    async def __aenter__(self) -> AsyncTransaction:
        return self

    async def __aexit__(self, exc_type: Optional[type[BaseException]], *exc_info: object) -> None:
        if exc_type is None:
            await self._commit_block()


class Transaction(Operations):
    """An atomic transaction, committed at the end of a ``with`` block or by `commit`."""

    def commit(self) -> bool:
        """Returns false if a condition is false, in which case nothing was applied."""
        run(self._commit())
        return self.succeeded

    def __enter__(self) -> Transaction:
        return self

    def __exit__(self, exc_type: Optional[type[BaseException]], *exc_info: object) -> None:
        if exc_type is None:
            run(self._commit_block())
