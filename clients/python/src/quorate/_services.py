"""Service registration and discovery."""

from __future__ import annotations

import itertools
import json
import os
import urllib.parse
from collections.abc import Iterable
from typing import Any, NamedTuple, Optional

from ._cache import AsyncCache
from ._ephemerals import Ephemerals, Operation
from ._errors import NoNodeError, QuorateError
from ._events import Event, zxid_of
from ._host import host_address
from ._live_lists import AsyncLiveList, LiveList
from ._locks import send_fenced
from ._members import JSON, Members, backoff, query
from ._messages import Headers, Request, Response
from ._ownership import Ownership
from ._runtime import Deadline, Signal, log, run, sleep, spawn
from ._znodes import AclEntry, acl_json

# With less time left, a retry would replace the member's error with a timeout.
MIN_ATTEMPT_SECONDS = 1.0


class ServiceInstance(NamedTuple):
    """One instance of a service. ``secure`` is whether its port expects TLS; ``enabled`` is false during a drain."""

    id: str
    address: str
    port: int
    secure: bool
    metadata: dict[str, str]
    enabled: bool


def _instance(document: dict[str, Any]) -> ServiceInstance:
    return ServiceInstance(*(document[name] for name in ServiceInstance._fields))


def _parse_data(data: bytes) -> dict[str, Any]:
    try:
        document = json.loads(data)
    except (ValueError, TypeError):  # another format
        return {}
    return document if isinstance(document, dict) else {}


def _resource(*names: str) -> str:
    for name in names:
        if "/" in name or name in ("", ".", ".."):
            raise QuorateError(f"a service name or instance ID must be one znode name, not {name!r}", "BADARGUMENTS")
    return "/services/" + "/".join(map(urllib.parse.quote, names))


class AsyncRegistration:
    """The asyncio version of `Registration`."""

    def __init__(
        self,
        members: Members,
        ephemerals: Ephemerals,
        service: str,
        instance: ServiceInstance,
        acl: Optional[Iterable[AclEntry]] = None,
    ) -> None:
        self.instance = instance
        self._members = members
        self._ephemerals = ephemerals
        self._resource = _resource(service, instance.id)
        self._query = query({"acl": None if acl is None else json.dumps(acl_json(acl))})
        # Lets the member distinguish a return of this registration, which keeps a drain, from a restart.
        self._process = os.urandom(16).hex()
        self._ownership = Ownership(self._process)
        self._closed = Signal()
        self._path = ""
        self._own_znode: Optional[AsyncCache] = None

    async def drain(self, *, timeout: Optional[float] = None) -> None:
        await self.set_enabled(False, timeout=timeout)

    async def set_enabled(self, enabled: bool, *, timeout: Optional[float] = None) -> None:
        async def send(operations: list[Operation], session: Headers, left: float) -> Response:
            owner = self._ephemerals.session
            if owner is None:
                raise NoNodeError(f"{self._path} is not registered by this process", "NONODE")
            body = json.dumps({"enabled": bool(enabled)}).encode()
            response = await self._members.call(Request("PATCH", self._resource, body, [JSON, owner.header]), left)
            response.field("enabled")
            return response

        if self._is_superseded:
            raise QuorateError(f"a later registration has replaced {self._path}", "CONFLICT")
        self.instance = self.instance._replace(enabled=bool(enabled))
        await self._ephemerals.write([{"set": self._path}], timeout, send)

    async def close(self, *, timeout: Optional[float] = None) -> None:
        async def send(operations: list[Operation], session: Headers, left: float) -> Response:
            owner = self._ephemerals.session  # With its header, the member does not delete a successor.
            try:
                if owner is not None:
                    await self._members.call(Request("DELETE", self._resource, b"", [owner.header]), left, expect=[204])
            except QuorateError as e:
                if e.code not in ("NONODE", "CONFLICT", "SESSIONEXPIRED"):
                    raise
            return Response(204, {})

        self._closed.set()
        if self._own_znode is not None:
            await self._own_znode.close()
        if not self._members.closed.is_set and not self._is_superseded:
            await self._ephemerals.write([{"delete": self._path}], timeout, send)

    async def __aenter__(self) -> AsyncRegistration:
        return self

    async def __aexit__(self, *exc_info: object) -> None:
        await self.close()

    @property
    def _is_superseded(self) -> bool:
        return self._ephemerals.is_superseded(self._path, self._recreation)

    async def _open(self, timeout: Optional[float]) -> AsyncRegistration:
        deadline = Deadline(self._members.timeout if timeout is None else timeout)
        if not self.instance.address:
            self.instance = self.instance._replace(address=await host_address(self._members, deadline.left))
        await self._register(deadline)
        try:
            await self._watch(timeout)
        except QuorateError as e:
            message = "Cannot watch the instance, so it would not return after a takeover: path=%s, reason=%s"
            log.warning(message, self._path, e)
            if e.code != "NOAUTH":
                spawn(self._retry_watch())
        return self

    async def _register(self, deadline: Deadline) -> None:
        """A standby's promotion is awaited like the end of an outage."""

        async def send(operations: list[Operation], session: Headers, left: float) -> Response:
            response = await send_fenced(self._members, self._put(session), left)
            self._path, self.instance = response.field("path"), _instance(response.json())
            if warning := response.headers.get("quorate-warning"):
                log.warning("Registered with a warning: path=%s, warning=%s", self._path, warning)
            return response

        creation = {"mode": "ephemeral", "recreation": self._recreation}
        for failures in itertools.count():
            try:
                await self._ephemerals.write([creation], deadline.left, send)
                return
            except QuorateError as e:
                delay = backoff(failures)
                if e.code != "NOTREADONLY" or delay + MIN_ATTEMPT_SECONDS >= deadline.left:
                    raise
            await sleep(delay, self._members.closed)

    async def _watch(self, timeout: Optional[float]) -> None:
        """Watches the instance's znode for takeovers and drains."""
        cache = self._own_znode = await AsyncCache(self._members, self._path, timeout)
        cache._on_change_in_background(lambda event: self._on_event(cache, event))
        if znode := cache.find(self._path):
            self._on_data(_parse_data(znode.data))
        else:
            self._ephemerals.on_vacated(self._path, self._recreation, 0)
        if self._closed.is_set:
            await cache.close()

    async def _retry_watch(self) -> None:
        for failures in itertools.count():
            await sleep(backoff(failures), self._closed, self._members.closed)
            if self._closed.is_set or self._members.closed.is_set:
                return
            try:
                await self._watch(None)
                return
            except QuorateError as e:
                if e.code == "NOAUTH":
                    return

    def _on_event(self, cache: AsyncCache, event: Event) -> None:
        zxid, was_replaced = zxid_of(event.position), self._ownership.is_replaced
        if self._is_superseded:
            spawn(cache.close())
        elif event.kind == "created":
            document = _parse_data(event.data)
            self._ownership.on_created(zxid, document.get("process"))
            self._on_data(document)
        elif event.kind == "changed":
            self._on_data(_parse_data(event.data))
        elif event.kind == "deleted":
            self._ownership.on_deleted(zxid)
            # After a gap in the watch, the cache reports a deletion of unknown cause at a bookmark.
            if (was_replaced or "." not in event.position) and self._path not in cache:
                self._ephemerals.on_vacated(self._path, self._recreation, zxid)
        if self._ownership.is_replaced and not was_replaced:
            log.warning("Another registration has replaced the instance; waiting until it ends: path=%s", self._path)

    def _on_data(self, document: dict[str, Any]) -> None:
        """Keeps the drain of its own znode, for members that do not store drains themselves."""
        self._ownership.on_data(document.get("process"))
        if self._ownership.is_owned and "enabled" in document:
            self.instance = self.instance._replace(enabled=bool(document["enabled"]))

    def _recreation(self) -> Request:
        """Never replaces a successor."""
        return self._put([("If-None-Match", "*")])

    def _put(self, headers: Headers) -> Request:
        fields = {name: value for name, value in self.instance._asdict().items() if name != "id" and value != ""}
        headers = [JSON, ("Quorate-Process", self._process), *headers]
        return Request("PUT", self._resource + self._query, json.dumps(fields).encode(), headers)


class Registration:
    """A registered instance. It lives with the client's session, and returns after an expiry or a takeover."""

    def __init__(self, registration: AsyncRegistration) -> None:
        self._async = registration

    @property
    def instance(self) -> ServiceInstance:
        """The instance with its resolved address, and its last seen or requested status."""
        return self._async.instance

    def drain(self, *, timeout: Optional[float] = None) -> None:
        """Hides the instance from discovery while it stays registered."""
        run(self._async.drain(timeout=timeout))

    def set_enabled(self, enabled: bool, *, timeout: Optional[float] = None) -> None:
        """Drains the instance, or ends a drain. Fails if the instance was replaced or deregistered.

        Even if the request fails, a later re-registration sends this value.
        """
        run(self._async.set_enabled(enabled, timeout=timeout))

    def close(self, *, timeout: Optional[float] = None) -> None:
        """Deregisters the instance, unless it was replaced. After a failure, call it again or close the client."""
        run(self._async.close(timeout=timeout))

    def __enter__(self) -> Registration:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self.close()


class _ServiceFormat:
    entries_field = "instances"
    name_field = "id"

    def parse(self, fields: dict[str, Any]) -> ServiceInstance:
        return _instance(fields)

    def sort_key(self, name: str) -> str:
        return name


class AsyncService(AsyncLiveList[ServiceInstance]):
    """The asyncio version of `Service`."""

    def __init__(self, members: Members, name: str) -> None:
        super().__init__(members, _resource(name), _ServiceFormat())

    @property
    def instances(self) -> tuple[ServiceInstance, ...]:
        return self._entries


class Service(LiveList[ServiceInstance]):
    """A live list of the instances of a service, until it is closed. An outage keeps the last list. Thread-safe."""

    @property
    def instances(self) -> tuple[ServiceInstance, ...]:
        """The enabled instances, sorted by ID."""
        return self._async._entries
