"""Tracks the ephemeral znodes of a client and re-creates them after a session expiry."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import re
import weakref
from collections.abc import AsyncIterator, Awaitable, Iterator, Sequence
from typing import Any, Callable, Literal, Optional

from ._errors import QuorateError, UnavailableError, closed_error, not_sent
from ._locks import fences
from ._members import JSON, Members, backoff
from ._messages import Headers, Request, Response
from ._runtime import Deadline, Mutex, Signal, in_loop, log, sleep, spawn
from ._session import Session

# An operation in the JSON format of POST /txn. For a service instance, "recreation" returns the request to send.
Operation = dict[str, Any]

# Sends operations, given the session headers (if any are needed) and a timeout.
Send = Callable[[list[Operation], Headers, float], Awaitable[Response]]


def _written_path(operation: Operation) -> str:
    """Returns the path whose data or ACL the operation replaces, if any."""
    return str(operation.get("set") or operation.get("upsert") or "")


def _as_set(upsert: Operation) -> Operation:
    return {"set": upsert["upsert"], **{name: upsert[name] for name in upsert.keys() - {"upsert", "parents"}}}


def _is_takeover(operation: Operation) -> bool:
    return "set" in operation and operation.get("mode") == "ephemeral"


def _mzxid(response: Response) -> int:
    """Returns the zxid in a write's ETag. Unlike Quorate-Zxid, it is the same for a retry."""
    match = re.search("0x[0-9a-f]+", response.headers.get("etag") or response.headers.get("quorate-zxid", ""))
    return int(match[0], 16) if match else 0


class _Ephemeral:
    def __init__(self, number: int, operation: Operation, path: str, session: Session) -> None:
        self.number = number  # defines the lock order of the mutexes
        self.operation = {**operation, "parents": True}
        self.first_path = path
        self.path = path  # differs from first_path once a sequential znode has been re-created
        self.session = session
        # Of a service instance that another client has deleted or replaced: it is not re-created, or as soon as it can.
        self.standing: Optional[Literal["displaced", "due"]] = None
        self.recreation_zxid = 0
        self.vacancy_zxid = 0  # of an on_vacated during a re-creation, which may have preceded it
        self.mutex = Mutex()  # serializes the application's writes and re-creation
        self.unconfirmed: Optional[tuple[Session, Request]] = None  # a re-creation to retry with the same key

    def on_written(self, operation: Operation) -> None:
        """Keeps what the next re-creation needs. As on a member, a value without a content type removes the old one."""
        if "dataBase64" in operation:
            self.operation.pop("contentType", None)
        self.operation.update(item for item in operation.items() if item[0] in ("dataBase64", "contentType", "acl"))


class Ephemerals:
    """Intercepts every write of a client to track the ephemeral znodes it owns and their data. Thread-safe."""

    def __init__(self, members: Members, session_timeout: float) -> None:
        self.session: Optional[Session] = None
        self._members = members
        self._session_timeout = session_timeout
        self._numbers = itertools.count()
        self._process = os.getpid()
        self._opening = Mutex()
        self._owned: dict[str, _Ephemeral] = {}  # keyed by both original and current path
        self._takeovers: weakref.WeakValueDictionary[str, Mutex] = weakref.WeakValueDictionary()  # in flight, by path

    async def write(
        self, operations: list[Operation], timeout: Optional[float], send: Send, else_from: Optional[int] = None
    ) -> Response:
        """Sends ``operations``, with the current paths of sequential ephemerals, and records their effect.

        The operations from the index ``else_from`` on are the else branch of a transaction.
        """
        if self._process != os.getpid():  # After a fork, the ephemerals belong to the parent process.
            self._process, self._opening, self._owned, self.session = os.getpid(), Mutex(), {}, None
            self._takeovers = weakref.WeakValueDictionary()
        creates = False
        affected: set[_Ephemeral] = set()
        for each in operations:
            if not (each.get("set", "/") and each.get("upsert", "/") and each.get("delete", "/")):
                # An empty path usually comes from an unset variable, and a member would treat it as the root.
                raise QuorateError("the path is empty: it must begin with a slash", "BADARGUMENTS")
            creates = creates or each.get("mode") == "ephemeral"
            affected.update(self._affected(each))
        deadline = Deadline(self._members.timeout if timeout is None else timeout)
        if not creates and not affected:
            return await send(operations, (), deadline.left)
        then_count = len(operations) if else_from is None else else_from
        # A signal handler that deletes an ephemeral would wait in vain for a mutex of the thread that it interrupts.
        if len(operations) == 1 and _is_takeover(operations[0]):
            return await in_loop(self._write_takeover(operations[0], deadline, send))
        return await in_loop(self._write_owned(operations, then_count, affected, creates, deadline, send))

    async def _write_takeover(self, operation: Operation, deadline: Deadline, send: Send) -> Response:
        """Concurrent takeovers may return in any order, and the first has no ephemeral whose mutex would order them."""
        mutex = self._takeovers.setdefault(operation["set"], Mutex())
        release = await self._acquire(mutex, deadline)
        try:
            return await self._write_owned([operation], 1, set(self._affected(operation)), True, deadline, send)
        finally:
            release.set()

    async def _write_owned(
        self,
        operations: list[Operation],
        then_count: int,
        affected: set[_Ephemeral],
        creates: bool,
        deadline: Deadline,
        send: Send,
    ) -> Response:
        async with self._locked(affected, deadline):
            while True:
                # The session header keeps the write from replacing an expired ephemeral with a persistent znode.
                updated = [_written_path(each) for each in operations if not _is_takeover(each)]
                changed = [self._owned[path] for path in updated if path in self._owned]
                session = await self._session(deadline) if creates or changed else None
                try:
                    for ephemeral in changed:
                        await self._recreate(ephemeral, deadline)
                    resolved = [*self._resolve(operations[:then_count]), *self._resolve(operations[then_count:])]
                    return await self._send(resolved, then_count, session, deadline, send)
                except QuorateError as e:
                    if e.code != "SESSIONEXPIRED" or session is None:
                        raise
                    session.expire()
                    if e.outcome == "unknown" and len(operations) > 1:
                        raise

    def is_superseded(self, path: str, recreation: Optional[Callable[[], Request]]) -> bool:
        """Whether this client has created the znode again since the registration with this ``recreation`` did."""
        ephemeral = self._owned.get(path)
        return ephemeral is not None and ephemeral.operation.get("recreation") != recreation

    def on_vacated(self, path: str, recreation: Callable[[], Request], zxid: int) -> None:
        """Re-creates a service instance whose replacement was deleted at ``zxid``, unless it has been since."""
        ephemeral = self._owned.get(path)
        if ephemeral is None or self.is_superseded(path, recreation) or ephemeral.recreation_zxid > zxid:
            return
        ephemeral.vacancy_zxid = zxid
        if ephemeral.standing != "due":
            ephemeral.session.ephemerals.pop(path, None)
            ephemeral.standing = "due"
            spawn(self._recreate_all())

    async def _send(
        self, operations: list[Operation], then_count: int, session: Optional[Session], deadline: Deadline, send: Send
    ) -> Response:
        try:
            response = await send(operations, [session.header] if session else [], deadline.left)
        except QuorateError as e:
            gone = self._owned.get(operations[0].get("delete", "")) if len(operations) == 1 else None
            if e.code == "NONODE" and gone is not None and gone.session.is_lost:
                self._record(operations, None, None)
                # The session expired just before the delete.
                deleted = {"succeeded": then_count == 1, "results": [{"op": "delete", "path": gone.path}]}
                return Response(200, {}, json.dumps(deleted).encode())
            if e.outcome == "unknown" or (e.code == "NONODE" and len(operations) == 1 and "delete" in operations[0]):
                self._record(operations, None, None)
            raise
        except BaseException:  # cancelled, with an unknown outcome
            self._record(operations, None, None)
            raise
        succeeded = not response.body or response.json().get("succeeded", True)
        self._record(operations[:then_count] if succeeded else operations[then_count:], session, response)
        return response

    def _affected(self, operation: Operation) -> list[_Ephemeral]:
        if operation.get("recursive"):
            below = operation["delete"].rstrip("/") + "/"
            return [one for path, one in list(self._owned.items()) if (path + "/").startswith(below)]
        ephemeral = self._owned.get(_written_path(operation) or operation.get("delete") or "")
        return [] if ephemeral is None else [ephemeral]

    def _resolve(self, branch: list[Operation]) -> Iterator[Operation]:
        """Turns an upsert of an ephemeral into a set, which cannot leave a persistent znode in its place."""
        deleted: set[_Ephemeral] = set()
        for operation in branch:
            if "delete" in operation:
                deleted.update(self._affected(operation))
            is_ephemeral_upsert = "upsert" in operation and not deleted.issuperset(self._affected(operation))
            yield self._with_current_path(_as_set(operation) if is_ephemeral_upsert else operation)

    def _with_current_path(self, operation: Operation) -> Operation:
        for kind in ("set", "delete", "check"):
            ephemeral = self._owned.get(operation.get(kind, ""))
            if ephemeral is not None:
                return {**operation, kind: ephemeral.path}
        return operation

    def _record(self, operations: list[Operation], session: Optional[Session], response: Optional[Response]) -> None:
        results: Sequence[dict[str, Any]] = ()
        for index, operation in enumerate(operations):
            if operation.get("mode") == "ephemeral" and session is not None and response is not None:
                if _is_takeover(operation):
                    self._take_over(operation["set"], session)
                else:
                    results = results or response.json().get("results") or [{"path": response.field("path")}]
                    self._add(_Ephemeral(next(self._numbers), operation, results[index]["path"], session))
            for ephemeral in self._affected(operation):
                if "delete" in operation:
                    self._forget(ephemeral)
                else:
                    ephemeral.on_written(operation)

    def _take_over(self, path: str, session: Session) -> None:
        creation = {"create": path, "mode": "ephemeral"}
        ephemeral = self._owned.get(path) or _Ephemeral(next(self._numbers), creation, path, session)
        self._forget(ephemeral)
        ephemeral.session, ephemeral.standing, ephemeral.unconfirmed = session, None, None
        self._add(ephemeral)

    def _add(self, ephemeral: _Ephemeral) -> None:
        self._owned[ephemeral.first_path] = self._owned[ephemeral.path] = ephemeral
        ephemeral.session.ephemerals[ephemeral.path] = lambda: self._missed(ephemeral)
        if ephemeral.session.expired.is_set:
            spawn(self._recreate_all())

    def _missed(self, ephemeral: _Ephemeral) -> None:
        """Handles a heartbeat that does not list the ephemeral."""
        if "recreation" in ephemeral.operation:
            ephemeral.session.ephemerals.pop(ephemeral.path, None)
            ephemeral.standing = "displaced"
        else:
            self._forget(ephemeral)

    def _forget(self, ephemeral: _Ephemeral) -> None:
        ephemeral.session.ephemerals.pop(ephemeral.path, None)
        for path in (ephemeral.first_path, ephemeral.path):
            if self._owned.get(path) is ephemeral:
                self._owned.pop(path, None)

    @contextlib.asynccontextmanager
    async def _locked(self, ephemerals: set[_Ephemeral], deadline: Deadline) -> AsyncIterator[None]:
        with contextlib.ExitStack() as held:
            for ephemeral in sorted(ephemerals, key=lambda each: each.number):
                held.callback((await self._acquire(ephemeral.mutex, deadline)).set)
            yield

    async def _acquire(self, mutex: Mutex, deadline: Deadline) -> Signal:
        release = await mutex.acquire(deadline, self._members.closed)
        if release is not None:
            return release
        if self._members.closed.is_set:
            raise closed_error()
        raise UnavailableError("an earlier request is still in flight; nothing was applied", "CONNECTIONLOSS")

    async def _session(self, deadline: Deadline) -> Session:
        release = await self._acquire(self._opening, deadline)
        try:
            if self.session is None or self.session.expired.is_set:
                members, seconds = self._members, self._session_timeout
                session = await Session.open(members, seconds, deadline.left, check=lambda: fences(members))
                self.session = session
                session.expired.subscribe(lambda: self._expired(session))
            return self.session
        except QuorateError as e:
            raise not_sent(e) from None
        finally:
            release.set()

    def _expired(self, session: Session) -> None:
        log.warning("Session expired; re-creating its ephemeral znodes: session=%s", session.id)
        self._members.state.change("expired")
        spawn(self._recreate_all())

    async def _recreate_all(self) -> None:
        """Re-creates all ephemerals. Always opens a session, so that the state returns to ``connected``."""
        reported: set[str] = set()
        for failures in itertools.count():
            errors = [await self._try_to_recreate(one) for one in [None, *dict.fromkeys(list(self._owned.values()))]]
            if not any(errors) or self._members.closed.is_set:
                return
            for message in set(filter(None, errors)) - reported:
                log.warning("Failed to re-create ephemeral znode; retrying: %s", message)
                reported.add(message)
            await sleep(backoff(failures), self._members.closed)

    async def _try_to_recreate(self, ephemeral: Optional[_Ephemeral]) -> str:
        """Returns the failure reason, or an empty string on success."""
        deadline = Deadline(self._members.timeout)
        try:
            if ephemeral is None:
                await self._session(deadline)
                return ""
            async with self._locked({ephemeral}, deadline):
                await self._recreate(ephemeral, deadline)
            return ""
        except QuorateError as e:
            return f"path={ephemeral.path if ephemeral else '*'}, code={e.code}"

    async def _recreate(self, ephemeral: _Ephemeral, deadline: Deadline) -> None:
        """Re-creates the ephemeral in the current session, unless it exists or was deleted. Requires its mutex."""
        is_missing = ephemeral.standing == "due" if ephemeral.standing else ephemeral.session.expired.is_set
        if self._owned.get(ephemeral.first_path) is not ephemeral or not is_missing:
            return
        session = await self._session(deadline)
        recreation = ephemeral.operation.get("recreation")
        if ephemeral.unconfirmed is None or ephemeral.unconfirmed[0] is not session:
            if recreation:
                request = recreation()
            else:
                request = Request("POST", "/txn", json.dumps({"then": [ephemeral.operation]}).encode(), [JSON])
            headers = [*request.headers, session.header, ("Idempotency-Key", os.urandom(16).hex())]
            ephemeral.unconfirmed = (session, request._replace(headers=headers))
        try:
            response = await self._members.call(ephemeral.unconfirmed[1], deadline.left)
            path = response.field("path") if recreation else response.field("results")[0]["path"]
        except QuorateError as e:
            if e.code == "SESSIONEXPIRED":
                session.expire()
            elif e.status >= 400 and e.outcome == "not-applied":
                ephemeral.unconfirmed = None  # A member would replay this rejection for the same key.
            raise not_sent(e) from None
        if self.is_superseded(path, recreation):
            return
        self._forget(ephemeral)
        ephemeral.path, ephemeral.session, ephemeral.unconfirmed = path, session, None
        ephemeral.standing, ephemeral.recreation_zxid = None, _mzxid(response)
        self._add(ephemeral)
        log.info("Re-created ephemeral znode: path=%s", path)
        vacancy_zxid, ephemeral.vacancy_zxid = ephemeral.vacancy_zxid, 0
        if recreation and vacancy_zxid > ephemeral.recreation_zxid:
            self.on_vacated(path, recreation, vacancy_zxid)
