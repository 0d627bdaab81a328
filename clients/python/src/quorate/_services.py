"""Service registration and discovery."""

from __future__ import annotations

import itertools
import json
import os
import urllib.parse
from collections.abc import Iterable
from typing import Any, Callable, NamedTuple, Optional

from ._cache import AsyncCache
from ._ephemerals import Ephemerals, Operation
from ._errors import NoNodeError, QuorateError
from ._events import Event
from ._host import host_address
from ._listeners import LISTENER_IDLE_SECONDS, Listeners
from ._locks import send_fenced
from ._members import JSON, Call, Members, backoff, query
from ._messages import Headers, Request, Response
from ._ownership import Ownership
from ._runtime import (
    Deadline,
    Interrupted,
    Signal,
    Worker,
    dispatch_to_current_loop,
    log,
    require_blocking,
    run,
    sleep,
    spawn,
)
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
        zxid, was_replaced = int(event.position.partition(".")[0], 16), self._ownership.is_replaced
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


class AsyncService:
    """The asyncio version of `Service`."""

    @classmethod
    async def _open(cls, members: Members, name: str, timeout: Optional[float]) -> AsyncService:
        request = Request("GET", _resource(name))
        response = await members.call(request, timeout)
        return cls(members, request, response, await AsyncCache(members, response.field("path"), timeout))

    def __init__(self, members: Members, request: Request, response: Response, znodes: AsyncCache) -> None:
        self.instances = tuple(map(_instance, response.field("instances")))
        self._znodes = znodes  # only signals changes: the member interprets the znodes, which have several formats
        self._listeners: Listeners[tuple[ServiceInstance, ...]] = Listeners()
        self._changed, self._closed = Signal(), Signal()
        self._failures = 0
        znodes._on_change_in_background(lambda _: self._changed.set())
        spawn(self._follow(members, request))

    @property
    def current(self) -> bool:
        return self._znodes.current and self._failures == 0

    def on_change(self, listener: Callable[[tuple[ServiceInstance, ...]], object]) -> Callable[[], None]:
        """Calls ``listener`` in the event loop with each new list. Returns a function that removes the listener."""
        return self._listeners.add(listener, dispatch_to_current_loop())

    async def close(self) -> None:
        self._closed.set()
        await self._znodes.close()

    async def __aenter__(self) -> AsyncService:
        return self

    async def __aexit__(self, *exc_info: object) -> None:
        await self.close()

    async def _follow(self, members: Members, request: Request) -> None:
        while True:
            self._changed = Signal()
            try:
                response = await Call(members, request, stop=[self._closed]).send()
                latest = tuple(map(_instance, response.field("instances")))
            except (QuorateError, Interrupted) as e:
                if self._closed.is_set or members.closed.is_set:
                    return
                if self._failures == 0:
                    log.warning("Cannot list instances; retrying: resource=%s, reason=%s", request.target, e)
                self._failures += 1
                await sleep(backoff(self._failures), self._closed, members.closed)
                continue
            self._failures = 0
            if latest != self.instances:
                self.instances = latest
                self._listeners.notify(latest)
            await sleep(None, self._changed, self._closed, members.closed)


class Service:
    """A live list of the instances of a service, until it is closed. An outage keeps the last list. Thread-safe."""

    def __init__(self, service: AsyncService) -> None:
        self._async = service
        self._worker = Worker("quorate-service", LISTENER_IDLE_SECONDS)

    @property
    def instances(self) -> tuple[ServiceInstance, ...]:
        """The enabled instances, sorted by ID."""
        return self._async.instances

    @property
    def current(self) -> bool:
        """False while the list cannot follow the cluster."""
        return self._async.current

    def on_change(self, listener: Callable[[tuple[ServiceInstance, ...]], object]) -> Callable[[], None]:
        """Calls ``listener`` with each new list, in order, on another thread. Returns a function that removes it."""
        require_blocking(listener)
        return self._async._listeners.add(listener, self._worker.submit)

    def close(self) -> None:
        run(self._async.close())

    def __enter__(self) -> Service:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self.close()
