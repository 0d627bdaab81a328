"""Fences the caller of ``acquire`` until the release, as a ``with`` block fences its body."""

from __future__ import annotations

import asyncio
import contextlib
import threading
from contextvars import ContextVar
from typing import TYPE_CHECKING, Optional, Union

from ._grants import Grant

if TYPE_CHECKING:
    from ._locks import AsyncHold

# The thread or task that calls `acquire` or `release`.
Caller = Union[threading.Thread, "asyncio.Task[object]"]


class Claim:
    """One call of ``acquire``. It is kept in its caller's context, so tasks that the caller starts inherit it."""

    def __init__(self, hold: AsyncHold, caller: Caller) -> None:
        self.hold = hold
        self.caller = caller
        self.grant: Optional[Grant] = None
        self.is_withdrawn = False  # not granted, or released on its caller's behalf
        _claims.set((*current_claims(), self))

    @property
    def is_lost(self) -> bool:
        return self.grant is not None and self.grant.is_lost

    @property
    def is_over(self) -> bool:
        """Whether it fences nothing any more. After a loss, the caller's tasks stay fenced beyond its release."""
        is_released = self.grant is not None and self.grant.ended.is_set and not self.grant.is_lost
        return self.is_withdrawn or is_released

    def is_for(self, hold: AsyncHold) -> bool:
        """Whether ``hold`` is an object for the same lock of the same client."""
        return self.hold._members is hold._members and self.hold.path == hold.path

    def on_release(self, releaser: Caller) -> None:
        # Another thread cannot remove the claim from the caller's context. A loss listener does not know whether the
        # caller has stopped writing.
        if releaser is not self.caller and not _is_loss_listener.get():
            self.is_withdrawn = True


_claims: ContextVar[tuple[Claim, ...]] = ContextVar("quorate_claims", default=())
_is_loss_listener = ContextVar("quorate_is_loss_listener", default=False)


def current_claims() -> list[Claim]:
    """Returns the caller's pending, held and lost claims. Acquiring a lock again replaces its lost claim."""
    claims: list[Claim] = []
    for claim in _claims.get():
        if claim.grant is not None:
            claims = [earlier for earlier in claims if not (earlier.is_lost and earlier.is_for(claim.hold))]
        if not claim.is_over:
            claims.append(claim)
    return claims


def drop_claims(hold: AsyncHold) -> None:
    """Removes the granted claims of ``hold`` from the caller's context."""
    _claims.set(tuple(claim for claim in current_claims() if claim.hold is not hold or claim.grant is None))


def enter_loss_listener() -> None:
    _claims.set(())
    _is_loss_listener.set(True)


def current_task_or_thread() -> Caller:
    with contextlib.suppress(RuntimeError):  # No loop is running, as in `loop.run_until_complete(lock.acquire())`.
        task = asyncio.current_task()
        if task is not None:
            return task
    return threading.current_thread()


def has_ended(caller: Caller) -> bool:
    return not caller.is_alive() if isinstance(caller, threading.Thread) else caller.done()
