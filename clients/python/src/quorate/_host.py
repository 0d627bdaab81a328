"""Finds the address at which other hosts reach this one."""

from __future__ import annotations

import ipaddress
import socket
import urllib.parse
from typing import Optional

from ._errors import QuorateError, UnavailableError
from ._members import Members
from ._messages import Request
from ._runtime import BlockingCall, log

# Any port selects the same route.
_PORT = 9


async def host_address(members: Members, timeout: float) -> str:
    """Returns the address that a member sees, also behind NAT, unless that is recognizably a proxy's."""
    seen, is_proxied = await _seen_by_member(members, timeout)
    own = seen if seen is not None and _is_own(seen) else None
    if own is not None and not _is_loopback(own):
        return own
    member = members.addresses[members.current]
    host = urllib.parse.urlsplit(member).hostname or ""
    if seen is not None and not is_proxied and not await BlockingCall("quorate-dns", lambda: _is_proxy(seen, host))():
        event = "The member sees an address that is not this host's; using it, as for NAT"
        log.warning("%s: address=%s; if it is a load balancer's, specify the address", event, seen)
        return seen
    # A loopback address may also be that of a proxy on the member's host.
    try:
        local, _ = await BlockingCall("quorate-dns", lambda: _route(host))()
    except OSError as e:
        detail = f"cannot find this host's address on the route to {member}: {e}; specify the address"
        raise UnavailableError(detail, "CONNECTIONLOSS") from e
    if (own is not None or seen is None) and _is_loopback(local):
        event = "Publishing a loopback address, which only this host can reach"
        log.warning("%s: address=%s; for clients on other hosts, specify the address", event, own or local)
        return own or local
    if seen is not None:
        event = "The member sees a proxy; using this host's own address"
        log.warning("%s: address=%s, seen=%s; if clients cannot reach it, specify the address", event, local, seen)
    return local


async def _seen_by_member(members: Members, timeout: float) -> tuple[Optional[str], bool]:
    """Returns the address, and whether the member reports an HTTP proxy."""
    try:
        response = await members.call(Request("GET", "/identity?consistency=local"), timeout)
    except QuorateError as e:
        if e.code in ("NOAUTH", "AUTHFAILED"):
            return None, False
        raise
    identities: list[str] = response.field("identities")
    seen = next((each.removeprefix("ip:") for each in identities if each.startswith("ip:")), None)
    return seen, "quorate-warning" in response.headers


def _is_proxy(seen: str, dialed_host: str) -> bool:
    """Whether ``seen`` is on the member's loopback, or is an address of the dialed host."""
    if _is_loopback(seen):
        return True
    try:
        dialed = socket.getaddrinfo(dialed_host, _PORT, type=socket.SOCK_DGRAM)
    except OSError:
        return False
    return any(ipaddress.ip_address(each[4][0]) == ipaddress.ip_address(seen) for each in dialed)


def _is_own(ip: str) -> bool:
    try:
        local, remote = _route(ip)
    except OSError:
        return False
    return local == remote


def _is_loopback(ip: str) -> bool:
    return ipaddress.ip_address(ip).is_loopback


def _route(host: str) -> tuple[str, str]:
    """Returns the local and the remote address. Connecting a UDP socket selects a route and sends nothing."""
    family, kind, _, _, remote = socket.getaddrinfo(host, _PORT, type=socket.SOCK_DGRAM)[0]
    with socket.socket(family, kind) as probe:
        probe.connect(remote)
        return probe.getsockname()[0], probe.getpeername()[0]
