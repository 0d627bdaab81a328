"""A watch event stream that resumes on another member without losing or duplicating events."""

from __future__ import annotations

import base64
import contextlib
import json
import math
from collections.abc import AsyncIterator, Awaitable
from typing import Any, Callable, NamedTuple, Optional, Union

from . import _clock
from ._auth import TOKEN_CHECK_SECONDS
from ._errors import HistoryError, QuorateError, UnavailableError
from ._members import Call, Members, Stream, backoff, target
from ._messages import Request, Response
from ._plain_http import StreamExchange
from ._runtime import Deadline, Interrupted, Signal, is_any_set, log, sleep
from ._znodes import DEFAULT_CONTENT_TYPE

# A member sends a bookmark every 10 s, so a stream that is idle for this long is considered dead.
IDLE_TIMEOUT_SECONDS = 20.0

# A cache stays current for this long while its stream is opened again with a new token.
RENEWAL_TIMEOUT_SECONDS = 5.0

# After a zxid, the position before the first znode of the snapshot at that zxid.
SNAPSHOT_START = ".1073741823"


class _EventFields(NamedTuple):
    kind: str
    path: str
    data: bytes
    version: int
    position: str
    initial: bool


class Event(_EventFields):
    """A change to a znode.

    ``kind`` is ``created``, ``changed``, ``deleted``, or ``children`` for a change to the child list with ``depth=0``.
    ``initial`` marks the events of a snapshot. A watch opened with ``since=position`` resumes after this event.
    As in a `Znode`, ``content_type`` is not part of the tuple.
    """

    content_type = DEFAULT_CONTENT_TYPE

    def __new__(
        cls,
        kind: str,
        path: str,
        data: bytes,
        version: int,
        position: str,
        initial: bool,
        content_type: str = DEFAULT_CONTENT_TYPE,
    ) -> Event:
        event = tuple.__new__(cls, (kind, path, data, version, position, initial))
        if content_type != DEFAULT_CONTENT_TYPE:
            event.content_type = content_type
        return event

    @property
    def text(self) -> str:
        return self.data.decode()


def zxid_of(position: str) -> int:
    return int(position.partition(".")[0], 16)


class Observer:
    """Receives what a cache must know about a stream, besides its events."""

    async def on_consistent(self) -> None:
        """The events so far add up to a state that the cluster had."""

    def on_reload(self) -> None:
        """A new snapshot will replace the events so far."""

    def on_current(self, is_current: bool) -> None:
        """The stream has caught up with the cluster, or no longer follows it."""


class _Restart(Exception):
    """The stream must be opened again."""


class _StaleMember(_Restart):
    """The member no longer follows the cluster."""


class _AccessChanged(_Restart):
    """The client may now read other znodes. The member is not at fault."""


class _Renew(Exception):
    """A healthy stream is replaced: for a new token, for the preferred member, or to get a bookmark."""


class EventStream:
    """Reads a watch in the background loop, failing over between members.

    With ``snapshot``, if the resume position is no longer in the history, or the cluster or the read access has
    changed, the stream loads a new snapshot and delivers only the differences.
    """

    def __init__(self, members: Members, path: str, depth: Union[int, str], snapshot: bool, since: str) -> None:
        self.opened = Signal()  # set once no later change can be missed
        self.closed = Signal()
        self.position = since
        self.is_provisional = False  # whether the snapshot that is being loaded may be stale
        self._abandoned_position = ""  # the position before the last reload
        self._members = members
        self._path = path
        self._depth = str(depth)
        self._snapshot = snapshot
        self._origin: dict[str, str] = {}  # the headers of the stream that `position` is from
        self._authorization = ""  # of the current stream
        self._opened_at = 0.0
        self._stream: Optional[Stream] = None  # while it is being read
        self._member = 0  # the index of its member
        self._has_caught_up = False  # whether it has delivered a bookmark after its snapshot and history
        self._resume = Signal()  # ends it, if it carries server-sent events
        self._known: dict[str, int] = {}  # a hash of each delivered znode
        self._seen: Optional[set[str]] = None  # the paths seen so far in the current snapshot

    @property
    def cluster(self) -> Optional[str]:
        """The ID of the cluster that `position` belongs to, if it is known."""
        return self._origin.get("quorate-cluster")

    def request_progress(self) -> None:
        """Requests a bookmark, without a guarantee. A stream that is still catching up sends one anyway."""
        if isinstance(self._stream, StreamExchange):
            if self._has_caught_up and self._seen is None:
                self._resume.set()
        elif self._stream is not None:
            self._stream.request_progress()

    def start_provisionally(self, zxid: str) -> None:
        """Starts with the snapshot at ``zxid``, which needs no quorum. The linearizable one after it is never older."""
        self.position, self._seen, self.is_provisional = zxid + SNAPSHOT_START, set(), True

    async def run(
        self,
        timeout: Optional[float],
        deliver: Callable[[Event], Awaitable[None]],
        observer: Optional[Observer] = None,
    ) -> None:
        """Delivers events until the stream is closed. ``timeout`` applies to the initial connection only."""
        self._deliver, self._observer = deliver, observer or Observer()
        first = Deadline(self._members.timeout if timeout is None else timeout)
        failures = 0
        renewed: Optional[tuple[Response, int, Stream]] = None
        with contextlib.suppress(Interrupted):
            while True:
                try:
                    head, member, connection = renewed or await self._open(
                        math.inf if self.opened.is_set else first.left
                    )
                except QuorateError as e:
                    if e.code != "NOAUTH" or observer or not self.opened.is_set or self.position:
                        raise
                    # A new snapshot is denied, but an open watch follows changing permissions.
                    await self._end_snapshot(set(), self._abandoned_position)
                    failures += 1
                    await sleep(backoff(failures), self.closed, self._members.closed)
                    continue
                before, reason, renewed, has_failed = self.position, "the stream ended", None, True
                try:
                    with contextlib.closing(connection):
                        await self._read(connection, head, member)
                except _Renew:
                    with contextlib.suppress(QuorateError):  # The next attempt outlasts or reports it.
                        renewed = await self._open(RENEWAL_TIMEOUT_SECONDS)
                    continue
                except (OSError, ValueError, _Restart) as e:
                    reason, has_failed = str(e), not isinstance(e, _AccessChanged)
                finally:
                    if renewed is None or not self.position:
                        self._observer.on_current(False)
                log.debug("Watch interrupted: path=%s, reason=%s", self._path, reason)
                if not self.opened.is_set and first.left == 0:
                    raise UnavailableError(f"cannot open an event stream: {reason}", "CONNECTIONLOSS")
                if has_failed:
                    self._members.fail_over(member)
                failures = failures + 1 if self.position == before else 0
                await sleep(backoff(failures), self.closed, self._members.closed)

    async def _open(self, timeout: float) -> tuple[Response, int, Stream]:
        initial = "snapshot" if self._snapshot else None
        if self._snapshot and not self.position:
            self._seen, self.is_provisional = set(), False
        since = self.position or None
        resource = target("/watch", self._path, depth=self._depth, include="data", since=since, initial=initial)
        watch = {"path": str(self._path), "depth": self._depth, "include": ["data"], "since": since, "initial": initial}
        try:
            call = Call(self._members, Request("GET", resource), timeout, expect=(200,), stop=[self.closed])
            head, member, connection = await call.open_stream(watch)
            if self._continues(head):
                self._authorization, self._opened_at = call.sent_authorization, _clock.now()
                return head, member, connection
            connection.close()
            raise HistoryError("the position belongs to another cluster: start a new watch", "GONE", 410)
        except HistoryError:
            if not since or not self._snapshot:
                raise
        self._reload()
        return await self._open(timeout)

    def _reload(self) -> None:
        self._abandoned_position, self.position = self.position, ""
        self._observer.on_reload()

    def _continues(self, head: Response) -> bool:
        """Whether a new stream can continue the previous one. A proxy may remove either header."""
        names = ("quorate-cluster", "quorate-access") if self._snapshot else ("quorate-cluster",)
        origin = {name: head.headers[name] for name in names if name in head.headers}
        if self.position and any(self._origin.get(name, value) != value for name, value in origin.items()):
            return False
        self._origin.update(origin)
        return True

    async def _read(self, stream: Stream, head: Response, member: int) -> None:
        stop = (self.closed, self._members.closed)
        self._stream, self._member, self._has_caught_up, self._resume = stream, member, False, Signal()
        try:
            if isinstance(stream, StreamExchange):
                await self._read_sse(stream.chunks(IDLE_TIMEOUT_SECONDS, self._resume, *stop))
            else:
                self._on_start(head.header("Quorate-Zxid"))
                async for frame in stream.messages(IDLE_TIMEOUT_SECONDS, *stop):
                    await self._on_message(frame.get("event", "bookmark"), frame)
                    self._check_renewal(frame)
        except _StaleMember:
            if isinstance(stream, StreamExchange) and stream.retire_connections is not None:
                stream.retire_connections()
            raise
        except Interrupted:
            if is_any_set(stop):
                raise
            raise _Renew from None
        finally:
            self._stream = None

    def _on_start(self, zxid: str) -> None:
        if not self.position and not self._snapshot:
            self.position = zxid  # All later changes follow this position.
        self.opened.set()

    async def _read_sse(self, chunks: AsyncIterator[bytes]) -> None:
        """Source: HTML Living Standard §9.2, "Server-sent events". A member sends one data line for each event."""
        kind = ""
        async for line in _lines(chunks):
            name, _, value = line.partition(b": ")
            if name == b"event":
                kind = value.decode()
            elif name == b"data" and kind != "lagging":  # The stream ends after "lagging"; the watch fails over.
                message = json.loads(value)
                await self._on_message(kind, message)
                self._check_renewal(message)
            elif not name and value.startswith(b"0x"):
                self._on_start(value.decode())

    async def _on_message(self, kind: str, message: dict[str, Any]) -> None:
        position = str(message["pos"])
        self._members.reads.observe(position)
        if self._snapshot and message.get("reload"):
            self._reload()
            raise _AccessChanged("the read access has changed")
        if self._seen is not None and not message.get("initial") and "." not in position:
            await self._end_snapshot(self._seen, position)
        event = None if kind == "bookmark" else self._event(kind, message, position)
        self.position = position
        if event is not None:
            await self._deliver(event)
        if self._seen is not None or message.get("more") or (kind == "bookmark" and "." in position):
            return
        await self._observer.on_consistent()
        if self.is_provisional:
            self._reload()
            raise _Restart("the snapshot may be stale")
        if kind == "bookmark":
            self._has_caught_up = True
            self._observer.on_current(not message.get("stale"))
        if message.get("stale"):
            raise _StaleMember("the member is not caught up")

    def _check_renewal(self, message: dict[str, Any]) -> None:
        """Follows a message, so that a stream makes progress even if each call returns a new token."""
        if message.get("initial") or ("path" not in message and "." in self.position):
            return  # A position within a snapshot may have left the history.
        is_check_due = _clock.now() - self._opened_at >= TOKEN_CHECK_SECONDS
        has_new_token = is_check_due and self._members.authorization.is_superseded(self._authorization)
        if has_new_token or self._members.has_returned_from(self._member):
            raise _Renew

    def _event(self, kind: str, message: dict[str, Any], position: str) -> Optional[Event]:
        """Returns ``None`` for a znode that is unchanged since the previous snapshot."""
        path = str(message["path"])
        initial = bool(message.get("initial"))
        encoded = message.get("dataBase64")
        data = str(message.get("data", "")).encode() if encoded is None else base64.b64decode(encoded)
        if self._snapshot and kind == "deleted":
            self._known.pop(path, None)
        elif self._snapshot and kind != "children":
            before = self._known.get(path)
            self._known[path] = hash((message["etag"], data))
            if initial and self._seen is not None:
                self._seen.add(path)
            if initial and before == self._known[path]:
                return None
            if initial and before is not None:
                kind, initial = "changed", False
        content_type = message.get("contentType", DEFAULT_CONTENT_TYPE)
        return Event(kind, path, data, int(message["version"]), position, initial, content_type)

    async def _end_snapshot(self, seen: set[str], position: str) -> None:
        """Delivers the deletions that happened between two snapshots."""
        for path in sorted(self._known.keys() - seen, reverse=True):
            del self._known[path]
            await self._deliver(Event("deleted", path, b"", -1, position, False))
        self._seen = None


async def _lines(chunks: AsyncIterator[bytes]) -> AsyncIterator[bytes]:
    """Yields complete lines only. A truncated event is resent after the reconnect."""
    rest: list[bytes] = []
    async for chunk in chunks:
        *lines, last = chunk.split(b"\n")
        for line in lines:
            yield b"".join([*rest, line]).rstrip(b"\r")
            rest = []
        rest.append(last)
