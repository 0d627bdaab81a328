"""The blocking client, which runs the coroutines of `AsyncClient` on the calling thread."""

from __future__ import annotations

import builtins
from collections.abc import Iterable, Mapping
from typing import Any, Callable, Optional, Union

from ._async import AsyncClient
from ._attempts import CallListener
from ._auth import AsyncCredentials
from ._cache import Cache
from ._counters import Counter
from ._endpoint import Transport
from ._ephemerals import Ephemerals
from ._groups import Group
from ._lock_sessions import LockSessions
from ._locks import Leader, Leadership, Lock
from ._members import Members
from ._messages import Response
from ._queues import Queue
from ._reads import Reads
from ._runtime import Worker, require_blocking, run
from ._services import Registration, Service
from ._state import State
from ._tls import Tls
from ._transactions import Transaction, require_value
from ._watches import Watch
from ._znodes import AclEntry, Data, Stat, Znode


class Client:
    """A blocking client for one cluster, created by `quorate.connect`. Thread-safe.

    Paths start with a slash. Data is bytes, or a string that is encoded as UTF-8. A ``timeout`` argument is in seconds,
    and overrides the client's timeout for one call, including its retries.
    """

    def __init__(
        self,
        addresses: tuple[str, ...],
        auth: AsyncCredentials,
        tls: Tls,
        session: float,
        timeout: float,
        reads: Reads = "linearizable",
        transport: Transport = "websocket",
        prefer: Optional[str] = None,
    ) -> None:
        self._members = Members(addresses, auth, tls, timeout, reads, transport, prefer)
        self._ephemerals = Ephemerals(self._members, session)
        self._lock_sessions = LockSessions()
        self._session_timeout = session
        self._state_worker = Worker("quorate-state")
        self._async = AsyncClient(self)

    # Znodes

    def get(self, path: str, *, timeout: Optional[float] = None) -> Znode:
        """Reads a znode, by default linearizably. Raises `NoNodeError` if the znode does not exist."""
        return run(self._async.get(path, timeout=timeout))

    def find(self, path: str, *, timeout: Optional[float] = None) -> Optional[Znode]:
        """Like `get`, but returns ``None`` if the znode does not exist."""
        return run(self._async.find(path, timeout=timeout))

    def stat(self, path: str, *, timeout: Optional[float] = None) -> Stat:
        """Reads the metadata of a znode. Raises `NoNodeError` if the znode does not exist."""
        return run(self._async.stat(path, timeout=timeout))

    def exists(self, path: str, *, timeout: Optional[float] = None) -> bool:
        return run(self._async.exists(path, timeout=timeout))

    def children(self, path: str, *, timeout: Optional[float] = None) -> builtins.list[str]:
        """Lists the names of the children, sorted by their UTF-8 bytes."""
        return run(self._async.children(path, timeout=timeout))

    def list(self, path: str, *, timeout: Optional[float] = None) -> dict[str, Znode]:
        """Reads all children from one snapshot. Returns them by name, sorted like `children`.

        Raises `NoNodeError` if ``path`` does not exist, and `NotAllowedError` if a child is unreadable.
        """
        return run(self._async.list(path, timeout=timeout))

    def get_all(self, paths: Iterable[str], *, timeout: Optional[float] = None) -> dict[str, Znode]:
        """Reads up to 100,000 znodes from one snapshot. Returns those that exist by path, in the order of ``paths``."""
        return run(self._async.get_all(paths, timeout=timeout))

    def acl(self, path: str, *, timeout: Optional[float] = None) -> builtins.list[AclEntry]:
        return run(self._async.acl(path, timeout=timeout))

    def set_acl(
        self,
        path: str,
        acl: Iterable[AclEntry],
        *,
        version: Optional[int] = None,
        recursive: Optional[bool] = None,
        timeout: Optional[float] = None,
    ) -> int:
        """Replaces the ACL and returns the new `Stat.aversion`. With ``version``, only if it still has that value.

        With ``recursive``, each znode below loses what ``acl`` does not grant; if it is false, they stay as they are.
        Without it, the call fails with ``WIDERACCESS`` if a client that loses read or write would keep it below.
        """
        return run(self._async.set_acl(path, acl, version=version, recursive=recursive, timeout=timeout))

    def set(
        self,
        path: str,
        data: Data,
        *,
        version: Optional[int] = None,
        ephemeral: bool = False,
        content_type: Optional[str] = None,
        timeout: Optional[float] = None,
    ) -> int:
        """Replaces the data of a znode, or creates the znode and any missing parents. Returns the new version.

        With ``version``, the write is a compare-and-set: it raises `BadVersionError` if the znode has another version.

        With ``ephemeral``, the znode becomes this client's ephemeral znode, whether or not it exists: a restarted
        service takes it over from its previous session. Without ``ephemeral``, an existing znode keeps its lifetime.

        ``content_type``, such as ``application/json``, is stored with the data. A write without one removes the old.
        """
        set_ = self._async.set
        return run(set_(path, data, version=version, ephemeral=ephemeral, content_type=content_type, timeout=timeout))

    def update(self, path: str, function: Callable[[Znode], Data], *, timeout: Optional[float] = None) -> Znode:
        """Replaces the data with ``function(znode)``, atomically, and returns the new znode. Keeps the content type.

        If another client changes the znode meanwhile, or deletes and re-creates it, ``function`` is called again, until
        the timeout. Raises `NoNodeError` if the znode does not exist. If ``function`` raises, nothing is written.

        This client's updates of one path run one at a time, and the wait counts towards the timeout.
        """
        require_blocking(function)
        return run(self._async.update(path, function, timeout=timeout))

    def create(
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
        """Creates a znode and any missing parents, and returns its path. Raises `NodeExistsError` if it exists.

        An ``ephemeral`` znode exists until this client deletes it or closes; the client re-creates it after a session
        expiry. A ``sequential`` znode has a sequence number appended to its name. A znode with a ``ttl`` is deleted
        that many seconds after its last change.
        """
        creating = self._async.create(
            path,
            data,
            ephemeral=ephemeral,
            sequential=sequential,
            ttl=ttl,
            acl=acl,
            content_type=content_type,
            timeout=timeout,
        )
        return run(creating)

    def delete(
        self, path: str, *, version: Optional[int] = None, recursive: bool = False, timeout: Optional[float] = None
    ) -> None:
        """Deletes a znode. With ``recursive``, atomically deletes its entire subtree."""
        run(self._async.delete(path, version=version, recursive=recursive, timeout=timeout))

    def transaction(self, *, check: bool = True, timeout: Optional[float] = None) -> Transaction:
        """Starts an atomic transaction, which commits at the end of its ``with`` block.

        If a condition is false, the block raises `ConditionFailedError`. With an else branch or ``check=False``, test
        ``succeeded`` instead.
        """
        return Transaction(self._async._commit, timeout, check)

    def commit(self, operations: builtins.list[dict[str, Any]], needs_session: bool = False) -> dict[str, Any]:
        """Atomically applies operations in the JSON format of ``POST /txn``, opening a session if they need one."""
        for operation in operations:
            require_value(operation)
        return run(self._async._commit(operations, None))

    def watch(
        self,
        path: str,
        *,
        depth: Union[int, str] = "*",
        snapshot: bool = False,
        since: str = "",
        timeout: Optional[float] = None,
    ) -> Watch:
        """Watches ``path`` and its subtree for changes from now on. Events include the new data.

        With ``snapshot``, the watch starts with a ``created`` event for every existing znode. ``since`` resumes after
        the event with that position. ``depth`` is 0 for the znode only, and 1 to include its children. ``timeout``
        applies to the initial connection only.
        """
        return Watch(self._async.watch(path, depth=depth, snapshot=snapshot, since=since, timeout=timeout))

    def cache(self, path: str, *, timeout: Optional[float] = None) -> Cache:
        """Opens a local cache of the subtree at ``path``, which need not exist. Returns once the snapshot is loaded."""
        return Cache(self._members, path, timeout, self._members.reads.allows_stale_reads)

    # Services

    def register(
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
    ) -> Registration:
        """Registers an instance of a service, until the registration or this client is closed.

        It replaces an instance with the same ``id``, such as its predecessor before a restart. The default
        ``address`` is the one that the member sees, so specify it behind a proxy or load balancer.
        """
        registering = self._async.register(
            service,
            id,
            port,
            address=address,
            secure=secure,
            metadata=metadata,
            enabled=enabled,
            acl=acl,
            timeout=timeout,
        )
        return Registration(run(registering))

    def service(self, name: str, *, timeout: Optional[float] = None) -> Service:
        """Opens a live list of the instances of a service, which need not exist."""
        return Service(run(self._async.service(name, timeout=timeout)))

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
    ) -> Lock:
        """Returns a distributed lock. Acquire it with a ``with`` statement or `Lock.acquire`.

        The holder's writes carry the lock's fencing token until the release. ``mode`` is ``shared`` or ``write`` for a
        read-write lock. ``permits`` allows several holders, as in a semaphore. ``session`` is the session timeout in
        seconds: the lock is released this long after the process dies. With ``every``, the lock is granted at most once
        per that many seconds: `Lock.acquire` does not wait, and returns false to the other clients. It fails with
        ``SESSIONEXPIRED`` if the period may have been granted to a session that has expired.

        ``wait`` limits the wait in seconds, after which ``with`` raises `WaitTimeoutError`; 0 tries once.
        """
        lock = self._async.lock
        return Lock(lock(path, mode=mode, permits=permits, owner=owner, session=session, every=every, wait=wait))

    def lead(
        self,
        path: str,
        *,
        member: Optional[str] = None,
        data: str = "",
        session: Optional[float] = None,
        wait: Optional[float] = None,
    ) -> Leadership:
        """Returns a candidacy in a group's leader election. Like a lock, use ``with`` or `Leadership.acquire`.

        Other clients read ``member`` and ``data``, such as an address, through `leader`. See `lock` for ``wait``.
        """
        return Leadership(self._async.lead(path, member=member, data=data, session=session, wait=wait))

    def leader(self, path: str, *, timeout: Optional[float] = None) -> Optional[Leader]:
        """Returns the current leader of a group, or ``None``."""
        return run(self._async.leader(path, timeout=timeout))

    def group(self, path: str, *, timeout: Optional[float] = None) -> Group:
        """Opens a live list of the members of a group, which need not exist. They join with `lead`."""
        return Group(run(self._async.group(path, timeout=timeout)))

    def queue(self, path: str) -> Queue:
        return Queue(self._async.queue(path))

    def counter(self, path: str) -> Counter:
        return Counter(self._async.counter(path))

    # The connection

    def request(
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
        """Sends any HTTP API request, with the usual retries and errors: ``request("GET", "/cluster").json()``."""
        send = self._async.request
        return run(send(method, resource, query=query, headers=headers, body=body, json=json, timeout=timeout))

    @property
    def state(self) -> State:
        """``connected``, ``disconnected``, ``expired`` or ``closed``, derived from the results of requests."""
        return self._async.state

    def on_state(self, listener: Callable[[State], object]) -> Callable[[], None]:
        """Calls ``listener`` on each state change, in order, on another thread. Returns a function that removes it."""
        require_blocking(listener)
        return self._members.state.listen(listener, self._state_worker.submit)

    def on_call(self, listener: CallListener) -> Callable[[], None]:
        """Calls ``listener`` before each attempt of a request. Returns a function that removes it.

        The listener gets an `Attempt`, and may add headers to it. It may return a function, which gets the
        `AttemptResult` exactly once. Both run in the caller's context, and in the I/O thread for background requests
        and writes of ephemeral znodes, so they must not block. Their exceptions are logged. Watches are not reported.
        """
        return self._async.on_call(listener)

    def close(self) -> None:
        """Releases locks, returns workers' items, deletes ephemeral znodes, and stops watches and in-flight calls."""
        run(self._async.close())

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self.close()
