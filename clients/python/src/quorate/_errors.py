"""Errors, classified by what the caller may do next."""

from __future__ import annotations

import enum
import json
import re
from typing import Any, Literal

_MAY_BE_APPLIED = "; the write may have been applied"

# A member's claim about its own attempt, which does not hold for an earlier one.
_NOTHING_APPLIED = re.compile("[;,.] [Nn]othing was (applied|changed)")


class ErrorCode(str, enum.Enum):
    """The known values of `QuorateError.code`. Each is a string, equal to its name."""

    AUTHFAILED = "AUTHFAILED"
    BADARGUMENTS = "BADARGUMENTS"
    BADRESPONSE = "BADRESPONSE"
    BADVERSION = "BADVERSION"
    CLOSED = "CLOSED"
    CONFLICT = "CONFLICT"
    CONNECTIONLOSS = "CONNECTIONLOSS"
    DISKFULL = "DISKFULL"
    DONE = "DONE"
    EPHEMERAL = "EPHEMERAL"
    FENCED = "FENCED"
    GONE = "GONE"
    HEAPFULL = "HEAPFULL"
    INVALIDACL = "INVALIDACL"
    INVALIDVALUE = "INVALIDVALUE"
    KEYREUSED = "KEYREUSED"
    KEYSFULL = "KEYSFULL"
    KEYSTALE = "KEYSTALE"
    LOCKED = "LOCKED"
    LOCKOUT = "LOCKOUT"
    MARSHALLINGERROR = "MARSHALLINGERROR"
    NOAUTH = "NOAUTH"
    NOCHILDRENFOREPHEMERALS = "NOCHILDRENFOREPHEMERALS"
    NODEEXISTS = "NODEEXISTS"
    NONODE = "NONODE"
    NOROUTE = "NOROUTE"
    NOTEMPTY = "NOTEMPTY"
    NOTHELD = "NOTHELD"
    NOTREADONLY = "NOTREADONLY"
    NOWATCHER = "NOWATCHER"
    OPERATIONTIMEOUT = "OPERATIONTIMEOUT"
    QUEUEFULL = "QUEUEFULL"
    QUOTAEXCEEDED = "QUOTAEXCEEDED"
    RECONFIGINPROGRESS = "RECONFIGINPROGRESS"
    REQUESTTIMEOUT = "REQUESTTIMEOUT"
    RUNTIMEINCONSISTENCY = "RUNTIMEINCONSISTENCY"
    SESSIONEXPIRED = "SESSIONEXPIRED"
    STALE = "STALE"
    SYSTEMERROR = "SYSTEMERROR"
    THROTTLEDOP = "THROTTLEDOP"
    TIMEOUT = "TIMEOUT"
    TOOLARGE = "TOOLARGE"
    UNIMPLEMENTED = "UNIMPLEMENTED"
    UPGRADING = "UPGRADING"
    WIDERACCESS = "WIDERACCESS"
    WRONGHOST = "WRONGHOST"

    def __str__(self) -> str:
        return self.name

    def __repr__(self) -> str:
        return repr(self.name)


class QuorateError(Exception):
    """The error of a failed request.

    ``code`` is an `ErrorCode`, or a plain string for a proxy's response (``HTTP404``) or a code from a newer server.
    ``status`` is the HTTP status, or 0 if there was no response. ``outcome`` is ``unknown`` for an
    `UnknownOutcomeError`; any other error guarantees that nothing was applied.
    """

    outcome: Literal["not-applied", "unknown"] = "not-applied"

    def __init__(self, detail: str, code: str = "", status: int = 0) -> None:
        super().__init__(detail)
        self.code: str = ErrorCode.__members__.get(code, code)
        self.status = status
        self._fields: dict[str, Any] = {}  # of the member's problem document
        self._headers: dict[str, str] = {}  # of the member's response


class NoNodeError(QuorateError):
    """The znode does not exist."""


class NodeExistsError(QuorateError):
    """The znode already exists."""


class BadVersionError(QuorateError):
    """The znode's version differs from the expected version: another writer has changed it."""


class ConditionFailedError(QuorateError):
    """A condition of a transaction is false, so nothing was applied. The code is ``CONFLICT``."""


class NotAllowedError(QuorateError):
    """Authentication or authorization failed: the credentials are missing, wrong or lack the permission."""


class LostError(QuorateError):
    """The caller no longer holds the lock, leadership or item lease. The write was not applied."""


class UnavailableError(QuorateError):
    """No member could serve the request in time. Nothing was applied, so it is safe to retry."""


class UnknownOutcomeError(QuorateError):
    """A write was sent but its outcome is unknown: it may have been applied. Read before retrying."""

    outcome = "unknown"


class HistoryError(QuorateError):
    """The position at which a watch must resume is no longer in the history. Read the znodes again."""


_BY_CODE: dict[str, type[QuorateError]] = {
    "NONODE": NoNodeError,
    "NODEEXISTS": NodeExistsError,
    "BADVERSION": BadVersionError,
    "NOAUTH": NotAllowedError,
    "AUTHFAILED": NotAllowedError,
    "FENCED": LostError,
    "NOTHELD": LostError,
    "SESSIONEXPIRED": LostError,
    "GONE": HistoryError,
    "CONNECTIONLOSS": UnavailableError,
    "CLOSED": UnavailableError,
}


class Problem:
    """A parsed error response. A response without a ``code`` in its body comes from a proxy, not from a member."""

    def __init__(self, status: int, body: bytes, header: str) -> None:
        """``header`` is ``Quorate-Problem``, which replaces the body of a response to ``HEAD``."""
        try:
            document: Any = json.loads(body)
        except ValueError:
            name, _, detail = header.partition(": ")
            document = {"code": name, "detail": detail}
        fields: dict[str, Any] = document if isinstance(document, dict) else {}
        code = fields.get("code")
        self.status = status
        self.fields = fields
        self.is_from_member = isinstance(code, str) and code.isalpha() and code.isupper()  # gateways also send codes
        self.code = str(code) if self.is_from_member else f"HTTP{status}"
        self.detail = str(fields.get("detail", "")) or f"status {status}: check that the address leads to a member"
        self.may_be_applied = fields.get("outcome", "unknown" if status >= 500 else "not-applied") != "not-applied"


def error(detail: str, code: str, status: int = 0, *, may_be_applied: bool = False) -> QuorateError:
    """Creates the error whose class matches ``code`` and the outcome."""
    if may_be_applied:
        return UnknownOutcomeError(_NOTHING_APPLIED.sub("", detail) + _MAY_BE_APPLIED, code, status)
    return _BY_CODE.get(code, QuorateError)(detail, code, status)


def bad_response(method: str, status: int, fault: str) -> QuorateError:
    """Creates the error for a successful response that did not come from a member, such as a proxy's login page."""
    detail = f"the response {fault}: check that the address leads to a member"
    return error(detail, "BADRESPONSE", status, may_be_applied=method not in ("GET", "HEAD"))


def closed_error(*, may_be_applied: bool = False) -> QuorateError:
    return error("this client is closed", "CLOSED", may_be_applied=may_be_applied)


def with_unknown_outcome(failure: QuorateError) -> QuorateError:
    """Converts a failure that followed a request that may have been applied."""
    return error(str(failure).removesuffix(_MAY_BE_APPLIED), failure.code, failure.status, may_be_applied=True)


def not_sent(failure: QuorateError) -> QuorateError:
    """Converts the failure of a preparatory request, such as opening a session: the caller's write was not sent."""
    if failure.outcome == "not-applied":
        return failure
    detail = str(failure).removesuffix(_MAY_BE_APPLIED)
    return error(detail, "CONNECTIONLOSS" if failure.code == "OPERATIONTIMEOUT" else failure.code, failure.status)
