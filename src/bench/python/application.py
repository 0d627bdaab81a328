"""Calls Quorate's Python library, kazoo or pyetcd, as the first argument says. Only `session` reads set an option.

tools/lib/libraries.py defines the other arguments and the protocol.
"""

from __future__ import annotations

import contextlib
import functools
import sys
import time
from collections.abc import Callable, Iterator, Sized
from concurrent.futures import ThreadPoolExecutor

VALUE = bytes(100)
LISTED = [f"/listed/{n}" for n in range(20_000)]
TLS_FILES = ("authority.crt", "client.crt", "client.key")

Call = Callable[[str], object]


@contextlib.contextmanager
def quorate_calls(address: str, credentials: str, paths: list[str]) -> Iterator[dict[str, Call]]:
    import quorate  # here, so that the resident memory includes only one library

    def lock_and_release(path: str) -> None:
        with q.lock(path + "-lock"):
            pass

    tls = quorate.TlsFiles(*(f"{credentials}/{name}" for name in TLS_FILES)) if credentials else None
    url = f"{'https' if tls else 'http'}://{address}"
    with quorate.connect(url, tls=tls) as q, quorate.connect(url, tls=tls, reads="session") as session:
        for path in paths:
            q.set(path, VALUE)
        yield {
            "session": session.get,
            "linearizable": q.get,
            "set": lambda path: q.set(path, VALUE),
            "lock": lock_and_release,
            "list": lambda _: require_complete(q.list("/listed")),
            "getAll": lambda _: require_complete(q.get_all(LISTED)),
        }


@contextlib.contextmanager
def kazoo_calls(address: str, credentials: str, paths: list[str]) -> Iterator[dict[str, Call]]:
    from kazoo.client import KazooClient  # type: ignore

    def lock_and_release(path: str) -> None:
        with locks[path]:
            pass

    def sync_and_get(path: str) -> None:
        kazoo.sync(path)
        kazoo.get(path)

    ca, certfile, keyfile = (f"{credentials}/{name}" if credentials else None for name in TLS_FILES)
    kazoo = KazooClient(address, use_ssl=bool(credentials), ca=ca, certfile=certfile, keyfile=keyfile)
    kazoo.start()
    try:
        locks = {path: kazoo.Lock(path + "-lock") for path in paths}
        for path in paths:
            kazoo.create(path, VALUE)
        yield {
            "session": kazoo.get,
            "linearizable": sync_and_get,
            "set": lambda path: kazoo.set(path, VALUE),
            "lock": lock_and_release,
        }
    finally:
        kazoo.stop()


@contextlib.contextmanager
def pyetcd_calls(address: str, credentials: str, _paths: list[str]) -> Iterator[dict[str, Call]]:
    import pyetcd  # type: ignore

    def read_range(_path: str) -> None:
        require_complete({meta.key.decode(): (value, meta) for value, meta in etcd.get_prefix("/listed/")})

    host, port = address.split(":")
    ca, cert, key = (f"{credentials}/{name}" if credentials else None for name in TLS_FILES)
    with pyetcd.client(host, int(port), ca_cert=ca, cert_cert=cert, cert_key=key) as etcd:
        yield {"list": read_range, "getAll": read_range}


def require_complete(listing: Sized) -> None:
    if len(listing) != len(LISTED):
        raise RuntimeError(f"incomplete listing: entries={len(listing)}")


def repeat(call: Call, end: float, path: str) -> list[float]:
    """Returns the latency of each call, in seconds."""
    latencies: list[float] = []
    now = time.perf_counter()
    while now < end or not latencies:
        start = now
        call(path)
        now = time.perf_counter()
        latencies.append(now - start)
    return latencies


def main() -> None:
    library, address, credentials, *paths = sys.argv[1:]
    connect = {"quorate": quorate_calls, "kazoo": kazoo_calls, "pyetcd": pyetcd_calls}[library]
    with connect(address, credentials, paths) as calls, ThreadPoolExecutor(len(paths)) as threads:
        for line in sys.stdin:
            name, concurrency, length = line.split()
            start = time.perf_counter()
            loop = functools.partial(repeat, calls[name], start + float(length))
            by_thread = list(threads.map(loop, paths[: int(concurrency)]))
            seconds = time.perf_counter() - start
            latencies = sorted(latency for thread in by_thread for latency in thread)
            print(len(latencies), seconds, latencies[int(len(latencies) * 0.99)] * 1000, flush=True)


if __name__ == "__main__":
    main()
