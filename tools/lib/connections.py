"""Clients connect to one new member, each with a full mTLS handshake, and keep a watch open over HTTP.

Then 2,000 clients connect, read a value and leave, 3 times. Prints one line of JSON per system: the admitted watches,
the member's resident memory with them, and its CPU time per connection.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import signal
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from clusters import Cluster, add_cluster_options

ROUND_CONNECTIONS = 2000


def request(line: str, body: str = "") -> bytes:
    return f"{line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()


# The port, a read and a watch.
REQUESTS = {
    "quorate": ("http", request("GET /znodes/"), request("GET /watch?path=/a")),
    "etcd": (
        "etcd", request("POST /v3/kv/range", '{"key":"YQ=="}'),
        request("POST /v3/watch", '{"create_request":{"key":"YQ=="}}'),
    ),
}


def run(system: str, options: argparse.Namespace, cleanup: contextlib.ExitStack) -> None:
    cluster = Cluster(system, 1, options, cleanup)
    member, context, pool = cluster.members[0], cluster.tls_context("app"), cleanup.enter_context(ThreadPoolExecutor(8))
    port, read, watch = REQUESTS[system]

    def send(message: bytes, n: int) -> socket.socket | None:
        try:
            connection = member.connect(port, context, f"127.1.{n // 250}.{n % 250 + 1}")
            connection.sendall(message)
            return connection if connection.recv(4096).startswith(b"HTTP/1.1 200") else None
        except OSError:
            return None

    watches = [admitted for admitted in pool.map(lambda n: send(watch, n), range(options.clients)) if admitted]
    resident_mb, cpu_ms = member.usage()[1], []
    for admitted in watches:
        admitted.close()
    time.sleep(5)
    for _ in range(3):
        before = member.usage()[0]
        if not all(pool.map(lambda n: bool(send(read, n)), range(ROUND_CONNECTIONS))):
            sys.exit(f"{system} did not serve every connection")
        cpu_ms.append(round((member.usage()[0] - before) * 1000 / ROUND_CONNECTIONS, 2))
    print(json.dumps({"system": system, "watches": len(watches), "resident_mb": resident_mb, "cpu_ms": cpu_ms}))


def main() -> None:
    parser = argparse.ArgumentParser(prog="tools/bench connections", description=__doc__)
    parser.add_argument("--clients", type=int, default=5000)
    parser.add_argument("--only", choices=REQUESTS)
    add_cluster_options(parser)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    for system in [options.only] if options.only else REQUESTS:
        with contextlib.ExitStack() as cleanup:
            run(system, options, cleanup)


if __name__ == "__main__":
    main()
