"""Distributed locks and leader election."""

from __future__ import annotations

import threading
from collections.abc import Coroutine, Iterator
from contextlib import ExitStack, contextmanager
from contextvars import ContextVar
from typing import Any, Callable, NamedTuple, Optional, TypeVar

from ._acquisitions import Acquisition, Waiter
from ._claims import Caller, Claim, current_claims, current_task_or_thread, drop_claims, enter_loss_listener, has_ended
from ._errors import LostError, QuorateError, closed_error
from ._grants import Grant, lose_rejected, with_tokens
from ._lock_sessions import LockSessions
from ._members import Call, Members
from ._messages import Request, Response
from ._runtime import (
    Deadline,
    Dispatch,
    Flag,
    Mutex,
    Signal,
    Worker,
    dispatch_to_current_loop,
    require_blocking,
    run,
    signal_of,
    sleep,
)

Self = TypeVar("Self", bound="Hold")


class Leader(NamedTuple):
    """The leader of a group: the ``member`` and ``data`` that it passed to ``lead``, and its fencing token."""

    member: str
    data: str
    fence: int


class WaitTimeoutError(QuorateError, TimeoutError):
    """A ``with`` block did not acquire its lock or leadership within its ``wait``."""


class _Guard:
    """A code block whose writes carry a fencing token. Tasks started inside the block inherit this object."""

    def __init__(self, hold: AsyncHold, permit: Optional[Signal] = None) -> None:
        self.hold = hold
        self.permit = permit
        grant = hold._grant
        self.known_losses = hold._losses + (grant is not None and grant.is_lost)
        self.is_active = True
        self.ended_lost = False
        _guards.set((*(each for each in _guards.get() if each.is_active or each.ended_lost), self))

    @property
    def is_stale(self) -> bool:
        """Whether the block has lost the lock, so that the token of a later acquisition is not its own."""
        return (self.is_active or self.ended_lost) and self.known_losses < self.hold._losses

    @property
    def is_lost(self) -> bool:
        if not self.is_active:
            return self.ended_lost
        grant = self.hold._grant
        return (grant is not None and grant.is_lost) or self.is_stale

    def end(self) -> None:
        # If the lock was lost during the block, its tasks must not continue to write without the fencing token.
        self.ended_lost = self.is_lost
        self.is_active = False
        _guards.set(tuple(each for each in _guards.get() if each is not self))


_guards: ContextVar[tuple[_Guard, ...]] = ContextVar("quorate_guards", default=())


def fences(members: Members) -> list[tuple[str, str]]:
    """Returns the fencing tokens of the caller's locks, as headers that are checked with the write."""
    return [grant.header for grant in held_grants(members)]


def held_grants(members: Members) -> list[Grant]:
    """Returns the grants that fence the caller. Raises ``FENCED`` if one is lost, or released inside its block."""
    grants = []
    for guard in _guards.get():
        if guard.hold._members is members:
            if guard.is_active:
                grants.append(guard.hold._held_grant())
            elif guard.ended_lost:
                raise _fenced(guard.hold.path)
    for claim in _unguarded_claims(members):
        if claim.is_lost:
            raise _fenced(claim.hold.path)
        if claim.grant is not None:
            grants.append(claim.grant)
    return list(dict.fromkeys(grants))


def _unguarded_claims(members: Members) -> list[Claim]:
    """Returns the caller's claims, except lost ones inside a block of the same lock, which has its own token."""
    return [
        claim
        for claim in current_claims()
        if claim.hold._members is members
        and not (claim.is_lost and any(guard.is_active and claim.is_for(guard.hold) for guard in _guards.get()))
    ]


@contextmanager
def guard_acquired(members: Members) -> Iterator[None]:
    """Guards the locks that the caller has acquired, so that a wait or a worker ends with their release."""
    with ExitStack() as guards:
        for claim in _unguarded_claims(members):
            if claim.grant is not None and not claim.is_lost:
                guards.enter_context(claim.hold.guard())
        yield


def is_holder(members: Members) -> bool:
    """Whether a lock fences the caller, even a lost one."""
    is_in_block = any(guard.hold._members is members and guard.is_active for guard in _guards.get())
    return is_in_block or bool(_unguarded_claims(members))


def has_lost_a_lock(members: Members) -> bool:
    """Whether a lock that fences the caller is lost, as opposed to released."""
    is_block_lost = any(guard.hold._members is members and guard.is_lost for guard in _guards.get())
    return is_block_lost or any(claim.is_lost for claim in _unguarded_claims(members))


async def send_fenced(members: Members, request: Request, timeout: Optional[float], *expect: int) -> Response:
    """Sends a write with the caller's fencing tokens, and retries it only while their locks are held."""
    grants = held_grants(members)
    fenced = with_tokens(request, grants)
    try:
        return await Call(members, fenced, timeout, expect=expect, check=lambda: fences(members)).send()
    except QuorateError as e:
        lose_rejected(grants, e)
        raise


def _fenced(path: str) -> LostError:
    return LostError(f"{path} is no longer held", "FENCED")


class AsyncHold:
    """The asyncio version of `Hold`: a lock or leadership for ``async with``."""

    def __init__(
        self,
        members: Members,
        idle: LockSessions,
        session_timeout: float,
        acquisition: Acquisition,
        wait: Optional[float],
    ) -> None:
        self.path = acquisition.path
        self._members = members
        self._idle = idle
        self._session_timeout = session_timeout
        self._acquisition = acquisition
        self._wait = wait
        self._mutex = Mutex()  # excludes other threads and tasks that share this object
        self._permit: Optional[Signal] = None  # releases the mutex after `acquire`; a block has its own
        self._claim: Optional[Claim] = None  # of the last successful `acquire`
        self._blocks: list[_Guard] = []
        self._grant: Optional[Grant] = None
        self._losses = 0  # of the acquisitions before `_grant`
        self._listeners: list[tuple[Callable[[], object], Dispatch]] = []

    @property
    def fence(self) -> int:
        grant = self._grant  # read first, because another thread may acquire again
        if grant is None:
            raise RuntimeError(f"{self.path} is not held")
        if self._is_caller_stale():
            raise _fenced(self.path)
        return grant.fence

    @property
    def lost(self) -> bool:
        return not self._is_held() or self._is_caller_stale()

    def when_lost(self, told: Callable[[], object]) -> None:
        """Calls ``told`` in the event loop each time the lock or leadership is lost."""
        self._listen(told, dispatch_to_current_loop())

    async def wait_lost(self, timeout: Optional[float] = None) -> bool:
        grant = self._grant
        if grant is None or self.lost:
            return True
        await sleep(timeout, grant.ended)
        return grant.is_lost or grant.ended.is_set

    # These two update their caller's context before the coroutine starts, since `asyncio.wait_for` or `shield` may run
    # it in another task.

    def acquire(self, timeout: Optional[float] = None) -> Coroutine[Any, Any, bool]:
        """See `Hold.acquire`. A cancelled call leaves the wait queue."""
        return self._acquire_unless(None, timeout, Claim(self, current_task_or_thread()))

    def release(self) -> Coroutine[Any, Any, None]:
        return self._release_by(current_task_or_thread())

    def _release_by(self, releaser: Caller) -> Coroutine[Any, Any, None]:
        if self._is_former_holder(releaser):
            drop_claims(self)
            return _nothing()
        self._end_claim(releaser)
        return self._release()

    def _is_former_holder(self, caller: Caller) -> bool:
        """Whether a loss listener has released the caller's acquisition, so that any current one is another's."""
        is_in_block = any(guard.hold is self and guard.permit is not None for guard in _guards.get())
        return not is_in_block and any(
            claim.hold is self and claim.caller is caller and claim.is_lost and claim is not self._claim
            for claim in current_claims()
        )

    async def _release(self) -> None:
        grant = self._detach_grant()
        permit, self._permit = self._permit, None
        if permit is not None:
            permit.set()
        if grant is not None:
            await grant.release(self._idle)

    @contextmanager
    def guard(self) -> Iterator[None]:
        """See `Hold.guard`."""
        guard = _Guard(self)
        try:
            yield
        finally:
            guard.end()

    async def __aenter__(self) -> AsyncHold:
        self._begin_block(await self._acquire_for_block())
        return self

    async def __aexit__(self, *exc_info: object) -> None:
        await self._release_block(self._end_block(current_task_or_thread()))

    # A block is entered and exited in its caller's context, even when `Hold` runs the coroutines on another thread.

    async def _acquire_for_block(self) -> Signal:
        permit = await self._acquire(Deadline(self._wait), Signal())
        if permit is not None:
            return permit
        if self._acquisition.is_periodic or self._wait is None:
            raise QuorateError(f"{self.path} was already acquired in this period; test with acquire()", "DONE", 409)
        raise WaitTimeoutError(f"{self.path} was not acquired within {self._wait} s", "TIMEOUT")

    def _begin_block(self, permit: Signal) -> None:
        self._blocks.append(_Guard(self, permit))

    def _end_block(self, caller: Caller) -> Optional[Signal]:
        self._end_claim(caller)  # The block may have acquired again.
        if not self._blocks:
            return None
        guard = self._blocks.pop()
        guard.end()
        return guard.permit

    async def _release_block(self, permit: Optional[Signal]) -> None:
        self._permit = permit
        await self._release()

    def _end_claim(self, releaser: Caller) -> None:
        claim, self._claim = self._claim, None
        if claim is not None:
            claim.on_release(releaser)
        drop_claims(self)

    async def _acquire_unless(self, given_up: Optional[Flag], timeout: Optional[float], claim: Claim) -> bool:
        # The acquirer of a lost lock may acquire again without releasing first. Other users of this object keep waiting
        # while the acquirer runs, so that it cannot mistake their fencing token for its own.
        earlier = self._claim
        may_take_over = earlier is not None and (claim.caller is earlier.caller or has_ended(earlier.caller))
        if self._permit is not None and not self._is_held() and may_take_over:
            self._permit.set()
        try:
            with signal_of(given_up) as stop:
                permit = await self._acquire(Deadline(self._wait if timeout is None else timeout), stop)
            if permit is not None:
                claim.grant = self._grant
                self._permit, self._claim = permit, claim
            return permit is not None
        finally:
            if claim.grant is None:
                claim.is_withdrawn = True

    async def _acquire(self, deadline: Deadline, stop: Signal) -> Optional[Signal]:
        """Returns the signal that releases the mutex, or ``None`` if the lock was not acquired."""
        in_own_block = not self._is_held() and any(block in _guards.get() for block in self._blocks)
        permit = Signal() if in_own_block else await self._mutex.acquire(deadline, stop, self._members.closed)
        if permit is None:
            if self._members.closed.is_set:
                raise closed_error()
            return None
        try:
            waiter = Waiter(self._members, self._idle, self._session_timeout, self._acquisition, deadline, stop)
            grant = await waiter.acquire()
        except BaseException:
            permit.set()
            raise
        if grant is None:
            permit.set()
            return None
        self._attach_grant(grant)
        return permit

    def _is_held(self) -> bool:
        grant = self._grant
        return grant is not None and not grant.is_lost

    def _is_caller_stale(self) -> bool:
        return any(guard.hold is self and guard.is_stale for guard in _guards.get())

    def _attach_grant(self, grant: Grant) -> None:
        self._detach_grant()
        self._grant = grant
        for guard in _guards.get():
            if guard.hold is self:  # A block that acquires again continues with the new token.
                guard.known_losses = self._losses
        for listener in list(self._listeners):
            _subscribe(grant, *listener)

    def _detach_grant(self) -> Optional[Grant]:
        grant = self._grant
        if grant is not None and grant.is_lost:
            self._losses += 1
        self._grant = None
        return grant

    def _listen(self, listener: Callable[[], object], dispatch: Dispatch) -> None:
        self._listeners.append((listener, dispatch))
        grant = self._grant
        if grant is not None:
            _subscribe(grant, listener, dispatch)

    def _held_grant(self) -> Grant:
        grant = self._grant  # read first, because another thread may acquire again
        if grant is None or grant.is_lost or self._is_caller_stale():
            raise _fenced(self.path)
        return grant


async def _nothing() -> None:
    pass


def _subscribe(grant: Grant, listener: Callable[[], object], dispatch: Dispatch) -> None:
    def call() -> object:
        _guards.set(())  # The listener is not part of the block that happened to notice the loss.
        enter_loss_listener()
        return listener()

    grant.lost.subscribe(lambda: dispatch(call))


class Hold:
    """Base class of `Lock` and `Leadership`.

    A session serves one acquisition at a time, so two threads that share a client also exclude each other.
    """

    def __init__(self, hold: AsyncHold) -> None:
        self.path = hold.path
        self._async = hold

    @property
    def fence(self) -> int:
        """The fencing token, greater than that of every earlier holder. Pass it to external stores."""
        return self._async.fence

    @property
    def lost(self) -> bool:
        """Whether the lock is not held. Becomes true before another client can acquire it. Sends no request."""
        return self._async.lost

    def when_lost(self, told: Callable[[], object]) -> None:
        """Calls ``told`` on a separate thread whenever the lock is lost or the client closes, but not on release."""
        require_blocking(told)
        self._async._listen(told, lambda job: Worker("quorate-lost").submit(job))

    def wait_lost(self, timeout: Optional[float] = None) -> bool:
        """Waits until the lock is no longer held. Returns false after ``timeout`` seconds."""
        return run(self._async.wait_lost(timeout))

    def acquire(self, timeout: Optional[float] = None) -> bool:
        """Waits until the lock is acquired. Returns false after ``timeout`` seconds; ``timeout=0`` tries once.

        The default ``timeout`` is the lock's ``wait``. Waiters are served in FIFO order. After a loss, the same caller
        may acquire again without releasing first.

        Until the release, the writes of this thread or task carry the fencing token, and raise `LostError` after a
        loss. A release by a `when_lost` listener does not end that.
        """
        return run(self._async._acquire_unless(None, timeout, Claim(self._async, threading.current_thread())))

    def acquire_unless(self, given_up: threading.Event, timeout: Optional[float] = None) -> bool:
        """Like `acquire`, but also returns false when another thread sets ``given_up``."""
        return run(self._async._acquire_unless(given_up, timeout, Claim(self._async, threading.current_thread())))

    def stop_waiting(self) -> None:
        """Does nothing: `acquire_unless` notices its event without this call."""

    def release(self) -> None:
        """Releases the lock. Does nothing if it is not held."""
        run(self._async._release_by(threading.current_thread()))

    @contextmanager
    def guard(self) -> Iterator[None]:
        """Adds the fencing token to the writes in this block. Use it in threads other than the holder's.

        After a loss, the lock stays lost in this block, unless the block itself acquires it again.
        """
        with self._async.guard():
            yield

    def is_of(self, members: Members) -> bool:
        return self._async._members is members

    def header(self) -> tuple[str, str]:
        """Returns the ``Quorate-Holding`` header, for requests sent with another HTTP client."""
        return self._async._held_grant().header

    def __enter__(self: Self) -> Self:
        self._async._begin_block(run(self._async._acquire_for_block()))
        return self

    def __exit__(self, *exc_info: object) -> None:
        run(self._async._release_block(self._async._end_block(threading.current_thread())))


class Lock(Hold):
    """A distributed lock. Use ``with``, or `acquire` and `release`."""


class Leadership(Hold):
    """The leadership of a group (leader election). Use ``with``, or `acquire` and `release`."""
