"""The asyncio client. The blocking `Client` runs the same coroutines."""

from __future__ import annotations

import builtins
import contextlib
import json as jsonlib
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Callable, Optional, Protocol, Union

from ._acquisitions import LeadershipAcquisition, LockAcquisition
from ._attempts import CallListener
from ._cache import AsyncCache
from ._counters import AsyncCounter
from ._ephemerals import Ephemerals, Operation
from ._errors import NodeExistsError, NoNodeError, QuorateError
from ._groups import AsyncGroup, parse_leader
from ._listings import PAGE, get_all, list_children
from ._lock_sessions import LockSessions
from ._locks import AsyncHold, Leader, is_holder, send_fenced
from ._members import JSON, Members, duration, target
from ._members import query as query_string
from ._messages import Headers, Request, Response
from ._queues import AsyncQueue
from ._runtime import Deadline, dispatch_to_current_loop
from ._services import AsyncRegistration, AsyncService, ServiceInstance
from ._state import State
from ._transactions import AsyncTransaction, create_operation
from ._updates import Update, UpdateFunction
from ._watches import AsyncWatch
from ._znodes import (
    STAT_FIELDS,
    AclEntry,
    Data,
    Stat,
    Znode,
    acl_json,
    as_bytes,
    content_type_headers,
    value_fields,
    znode_of,
)


class ClientResources(Protocol):
    """The connections and sessions that a blocking `Client` owns and shares with an `AsyncClient`."""

    _members: Members
    _ephemerals: Ephemerals
    _lock_sessions: LockSessions
    _session_timeout: float


class AsyncClient:
    """An asyncio client for one cluster, created by `quorate.connect_async`. See `Client` for each method.

    A cancelled write may have been applied.
    """

    def __init__(self, client: ClientResources) -> None:
        """Shares the connections and sessions of ``client``, a blocking `Client`."""
        self._members: Members = client._members
        self._ephemerals: Ephemerals = client._ephemerals
        self._lock_sessions: LockSessions = client._lock_sessions
        self._session_timeout: float = client._session_timeout

    # Znodes

    async def get(self, path: str, *, timeout: Optional[float] = None) -> Znode:
        return znode_of(path, await self._read(path, timeout))

    async def find(self, path: str, *, timeout: Optional[float] = None) -> Optional[Znode]:
        try:
            return await self.get(path, timeout=timeout)
        except NoNodeError:
            return None

    async def stat(self, path: str, *, timeout: Optional[float] = None) -> Stat:
        response = await self._read(path, timeout, view="stat")
        return Stat(*map(response.field, STAT_FIELDS))

    async def exists(self, path: str, *, timeout: Optional[float] = None) -> bool:
        try:
            await self.stat(path, timeout=timeout)
        except NoNodeError:
            return False
        return True

    async def children(self, path: str, *, timeout: Optional[float] = None) -> builtins.list[str]:
        names: list[str] = []
        deadline = Deadline(timeout)
        while True:
            left = None if timeout is None else deadline.left
            page = await self._read(path, left, view="children", limit=PAGE, after=names[-1] if names else None)
            fields = page.json("children")
            names += fields["children"]
            if not fields["children"] or "next" not in fields:
                return names

    async def list(self, path: str, *, timeout: Optional[float] = None) -> dict[str, Znode]:
        deadline = Deadline(self._members.timeout if timeout is None else timeout)
        return await list_children(self._send_read, path, deadline, self._members.closed)

    async def get_all(self, paths: Iterable[str], *, timeout: Optional[float] = None) -> dict[str, Znode]:
        return await get_all(self._send_read, paths, timeout)

    async def acl(self, path: str, *, timeout: Optional[float] = None) -> builtins.list[AclEntry]:
        entries = (await self._read(path, timeout, view="acl")).field("acl")
        return [AclEntry(entry["scheme"], entry["id"], entry["perms"]) for entry in entries]

    async def set_acl(
        self,
        path: str,
        acl: Iterable[AclEntry],
        *,
        version: Optional[int] = None,
        recursive: Optional[bool] = None,
        timeout: Optional[float] = None,
    ) -> int:
        entries = acl_json(acl)
        scope = None if recursive is None else jsonlib.dumps(recursive)  # a target omits False

        async def send(operations: list[Operation], session: Headers, left: float) -> Response:
            resource = target("/znodes", operations[0]["set"], view="acl", version=version, recursive=scope)
            return await self._write(Request("PUT", resource, jsonlib.dumps(entries).encode(), [JSON, *session]), left)

        response = await self._ephemerals.write([{"set": path, "acl": entries}], timeout, send)
        return int(response.field("stat")["aversion"])

    async def set(
        self,
        path: str,
        data: Data,
        *,
        version: Optional[int] = None,
        ephemeral: bool = False,
        content_type: Optional[str] = None,
        timeout: Optional[float] = None,
    ) -> int:
        body = as_bytes(data)
        operation = {"set": path, **value_fields(body, content_type), "mode": "ephemeral" if ephemeral else None}

        async def send(operations: list[Operation], session: Headers, left: float) -> Response:
            deadline, headers = Deadline(left), [*content_type_headers(content_type), *session]

            async def put(mode: Optional[str], *condition: tuple[str, str]) -> Response:
                resource = target("/znodes", operations[0]["set"], version=version, parents=version is None, mode=mode)
                return await self._write(Request("PUT", resource, body, [*headers, *condition]), deadline.left)

            if ephemeral:
                return await put("ephemeral")
            if not session or version is not None:
                return await put(None)
            while True:  # A mode on an existing znode would take it back from a client that has taken it over.
                with contextlib.suppress(NoNodeError):
                    return await put(None, ("If-Match", "*"))
                with contextlib.suppress(NodeExistsError):
                    return await put("ephemeral", ("If-None-Match", "*"))

        response = await self._ephemerals.write([operation], timeout, send)
        return int(response.header("Quorate-Version"))

    async def update(self, path: str, function: UpdateFunction, *, timeout: Optional[float] = None) -> Znode:
        """See `Client.update`. ``function`` may also be a coroutine function."""
        return await Update(self._members, self._ephemerals, path, timeout).run(function)

    async def create(
        self,
        path: str,
        data: Data = b"",
        *,
        ephemeral: bool = False,
        sequential: bool = False,
        ttl: Optional[float] = None,
        acl: Optional[Iterable[AclEntry]] = None,
        content_type: Optional[str] = None,
        timeout: Optional[float] = None,
    ) -> str:
        operation = create_operation(path, value_fields(data, content_type), ephemeral, sequential, acl)
        if not str(path).startswith("/") or path.startswith("//"):
            # A member sees only the parent and the name, so it would create a child of the root.
            raise QuorateError(f"a path must start with one slash, unlike {path!r}", "BADARGUMENTS")
        parent, _, name = path.rpartition("/")
        resource = target(
            "/znodes",
            parent or "/",
            name=name,
            sequential=sequential,
            mode="ephemeral" if ephemeral else None,
            ttl=duration(ttl),
            acl=None if acl is None else jsonlib.dumps(operation["acl"]),
            parents=True,
        )

        async def send(operations: list[Operation], session: Headers, left: float) -> Response:
            headers = [*content_type_headers(content_type), *session]
            return await self._write(Request("POST", resource, as_bytes(data), headers), left)

        return str((await self._ephemerals.write([operation], timeout, send)).field("path"))

    async def delete(
        self, path: str, *, version: Optional[int] = None, recursive: bool = False, timeout: Optional[float] = None
    ) -> None:
        async def send(operations: list[Operation], session: Headers, left: float) -> Response:
            resource = target("/znodes", operations[0]["delete"], version=version, recursive=recursive)
            return await self._write(Request("DELETE", resource), left, 204)

        await self._ephemerals.write([{"delete": path, "recursive": recursive}], timeout, send)

    def transaction(self, *, check: bool = True, timeout: Optional[float] = None) -> AsyncTransaction:
        return AsyncTransaction(self._commit, timeout, check)

    def watch(
        self,
        path: str,
        *,
        depth: Union[int, str] = "*",
        snapshot: bool = False,
        since: str = "",
        timeout: Optional[float] = None,
    ) -> AsyncWatch:
        return AsyncWatch(self._members, path, depth, snapshot, since, timeout)

    def cache(self, path: str, *, timeout: Optional[float] = None) -> AsyncCache:
        return AsyncCache(self._members, path, timeout, self._members.reads.allows_stale_reads)

    # Services

    async def register(
        self,
        service: str,
        id: str,
        port: int,
        *,
        address: str = "",
        secure: bool = False,
        metadata: Optional[Mapping[str, str]] = None,
        enabled: bool = True,
        acl: Optional[Iterable[AclEntry]] = None,
        timeout: Optional[float] = None,
    ) -> AsyncRegistration:
        instance = ServiceInstance(id, address, port, secure, dict(metadata or {}), enabled)
        return await AsyncRegistration(self._members, self._ephemerals, service, instance, acl)._open(timeout)

    async def service(self, name: str, *, timeout: Optional[float] = None) -> AsyncService:
        return await AsyncService(self._members, name)._open(None, timeout)

    # Recipes

    def lock(
        self,
        path: str,
        *,
        mode: str = "exclusive",
        permits: int = 1,
        owner: Optional[str] = None,
        session: Optional[float] = None,
        every: Optional[float] = None,
        wait: Optional[float] = None,
    ) -> AsyncHold:
        acquisition = LockAcquisition(path, mode, permits, owner, every)
        return AsyncHold(self._members, self._lock_sessions, session or self._session_timeout, acquisition, wait)

    def lead(
        self,
        path: str,
        *,
        member: Optional[str] = None,
        data: str = "",
        session: Optional[float] = None,
        wait: Optional[float] = None,
    ) -> AsyncHold:
        acquisition = LeadershipAcquisition(path, member, data)
        return AsyncHold(self._members, self._lock_sessions, session or self._session_timeout, acquisition, wait)

    async def leader(self, path: str, *, timeout: Optional[float] = None) -> Optional[Leader]:
        request = Request("GET", target("/groups", path, view="leader"))
        return parse_leader((await self._members.call(request, timeout)).field("leader"))

    async def group(self, path: str, *, timeout: Optional[float] = None) -> AsyncGroup:
        return await AsyncGroup(self._members, str(path))._open(str(path), timeout)

    def queue(self, path: str) -> AsyncQueue:
        return AsyncQueue(self._members, path)

    def counter(self, path: str) -> AsyncCounter:
        return AsyncCounter(self._members, path)

    # The connection

    async def request(
        self,
        method: str,
        resource: str,
        *,
        query: Optional[Mapping[str, Union[None, str, int, bool]]] = None,
        headers: Optional[Mapping[str, str]] = None,
        body: Data = b"",
        json: object = None,
        timeout: Optional[float] = None,
    ) -> Response:
        if not resource.startswith("/") or not all("!" <= char <= "~" for char in resource):
            raise ValueError(f"the resource must be a percent-encoded path such as /cluster, not {resource!r}")
        fields = [(str(name), str(value)) for name, value in (headers or {}).items()]
        if any("\r" in text or "\n" in text for field in fields for text in field):
            raise ValueError("a header contains a line break")
        parameters = query_string(dict(query or {}))
        resource += "&" + parameters[1:] if parameters and "?" in resource else parameters
        request = Request(method.upper(), resource, as_bytes(body), fields, is_raw=True)
        if json is not None:
            request = request._replace(body=jsonlib.dumps(json).encode(), headers=[*request.headers, JSON])
        if not request.is_write:
            return await self._members.call(request, timeout)
        return await self._write(request, timeout)

    @property
    def state(self) -> State:
        return self._members.state.current

    def on_state(self, listener: Callable[[State], object]) -> Callable[[], None]:
        """Calls ``listener`` in the event loop on each state change. Returns a function that removes the listener."""
        return self._members.state.listen(listener, dispatch_to_current_loop())

    def on_call(self, listener: CallListener) -> Callable[[], None]:
        return self._members.call_listeners.add(listener)

    async def close(self) -> None:
        await self._members.close()

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *exc_info: object) -> None:
        await self.close()

    async def _read(self, path: str, timeout: Optional[float], **options: Union[None, str, int]) -> Response:
        return await self._send_read(Request("GET", target("/znodes", path, **options)), timeout)

    async def _send_read(self, request: Request, timeout: Optional[float]) -> Response:
        if self._members.reads.allows_stale_reads and not is_holder(self._members):
            return await self._members.read(request, timeout)
        return await self._members.call(request, timeout)

    async def _write(self, request: Request, timeout: Optional[float], *expect: int) -> Response:
        return await send_fenced(self._members, request, timeout, *expect)

    async def _commit(
        self,
        operations: builtins.list[Operation],
        timeout: Optional[float],
        conditions: Sequence[dict[str, Any]] = (),
        else_from: Optional[int] = None,
    ) -> dict[str, Any]:
        async def send(resolved: list[Operation], session: Headers, left: float) -> Response:
            document: dict[str, object] = {"if": conditions} if conditions else {}
            document["then"] = resolved[:else_from]
            if else_from is not None:
                document["else"] = resolved[else_from:]
            body = jsonlib.dumps(document).encode()
            response = await self._write(Request("POST", "/txn", body, [JSON, *session]), left)
            response.field("results")
            return response

        response = await self._ephemerals.write(operations, timeout, send, else_from)
        return response.json()
