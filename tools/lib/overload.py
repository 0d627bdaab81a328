"""Overloads one member on loopback, and checks that it keeps serving.

workers: clients wait on one queue, and then each gets one item. lock: clients wait for one lock, and then each holds
it once. full: the data is at its budget and all ports are full of clients that watch, or send half a large request;
ports-first fills the ports before the data. Liveness probes run throughout. Prints one line of JSON per scenario, and
exits with 1 if a probe, a producer or a release fails, or the member exits.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import json
import os
import re
import socket
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Awaitable, Callable
from pathlib import Path

JAVA_BIN = Path(os.environ["JAVA_HOME"]) / "bin"
HTTP_PORT, ZOOKEEPER_PORT, ETCD_PORT = 14101, 14102, 14103
WAIT = "Prefer: wait=60\r\n"
JSON = "Content-Type: application/json\r\n"
MAX_CONNECTIONS = 12_000
VALUE = b"v" * 100_000
Report = dict[str, object]


def source(n: int) -> tuple[str, int]:
    """Gives each client its own address, as pods have."""
    return f"127.1.{n // 250}.{1 + n % 250}", 0


class Http:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer

    @staticmethod
    async def open(address: tuple[str, int] = ("127.0.0.1", 0)) -> Http:
        return Http(*await asyncio.open_connection("127.0.0.1", HTTP_PORT, local_addr=address))

    async def call(self, line: str, headers: str = "", body: bytes = b"") -> tuple[int, bytes]:
        head = f"{line} HTTP/1.1\r\nHost: localhost\r\n{headers}Content-Length: {len(body)}\r\n\r\n"
        self.writer.write(head.encode() + body)
        response = (await self.reader.readuntil(b"\r\n\r\n")).lower()
        length = re.search(rb"content-length: (\d+)", response)
        content = await self.reader.readexactly(int(length[1])) if length else b""
        while b"chunked" in response:
            size = int(await self.reader.readline(), 16)
            content += (await self.reader.readexactly(size + 2))[:-2]
            if size == 0:
                break
        return int(response.split()[1]), content


async def call_once(line: str, body: bytes = b"") -> tuple[int, bytes]:
    """Uses the probes' address, for which a full port has a reserve."""
    http = await Http.open()
    with contextlib.closing(http.writer):
        return await http.call(line, "", body)


async def put(name: int) -> int:
    """Returns the status, or 0 if the member closed the connection of a rejected body."""
    try:
        return (await call_once(f"PUT /znodes/data{name}", VALUE))[0]
    except (OSError, asyncio.IncompleteReadError):
        return 0


async def call_until_served(n: int, line: str, headers: str, body: bytes) -> tuple[Http, int, bytes]:
    """Repeats a rejected request after 1 s, as Retry-After asks."""
    while True:
        http = await Http.open(source(n))
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            status, content = await http.call(line, headers, body)
            if status not in (429, 503):
                return http, status, content
        http.writer.close()
        await asyncio.sleep(1)


async def memory(pid: int) -> Report:
    """Returns the live heap and the ledger of client memory, in MB."""
    collection = await asyncio.create_subprocess_exec(
        JAVA_BIN / "jcmd", str(pid), "GC.class_histogram", stdout=subprocess.PIPE
    )
    live = int((await collection.communicate())[0].split()[-1])
    while (metrics := await call_once("GET /actuator/prometheus"))[0] != 200:
        await asyncio.sleep(1)
    text = metrics[1].decode()
    kinds = re.findall(r'quorate_client_memory_bytes\{.*kind="(\w+)".*\} (\S+)', text)
    return {"live": live >> 20, **{kind: int(float(value)) >> 20 for kind, value in kinds}}


async def start_gradually(count: int, client: Callable[[int], Awaitable[None]]) -> list[asyncio.Future[None]]:
    tasks: list[asyncio.Future[None]] = []
    for n in range(count):
        tasks.append(asyncio.ensure_future(client(n)))
        await asyncio.sleep(0.002)
    await asyncio.sleep(5)
    return tasks


async def workers(pid: int, options: argparse.Namespace) -> Report:
    items: list[bytes] = []

    async def work(n: int) -> None:
        http, status, item = await call_until_served(n, "POST /queues/jobs?take=1&lease=1h", WAIT, b"")
        while status == 204:
            http.writer.close()  # as the member does after a shortened wait
            http, status, item = await call_until_served(n, "POST /queues/jobs?take=1&lease=1h", WAIT, b"")
        assert status == 200, item
        items.append(item)
        http.writer.close()

    tasks = await start_gradually(options.clients, work)
    report: Report = {"waiting": await memory(pid)}
    producer, start = await Http.open(), time.monotonic()
    for n in range(options.clients):
        status, content = await producer.call("POST /queues/jobs", "", b"%d" % n)
        assert status == 201, content
    await asyncio.gather(*tasks)
    assert len(set(items)) == options.clients
    return {**report, "seconds": round(time.monotonic() - start, 1)}


async def lock(pid: int, options: argparse.Namespace) -> Report:
    fencing_tokens: list[int] = []
    all_waiting = asyncio.Event()

    async def hold(n: int) -> None:
        http, status, content = await call_until_served(n, "POST /locks/one", WAIT + JSON, b'{"ttl":"10m"}')
        assert status in (201, 202), content
        session = f"Quorate-Session: {json.loads(content)['session']['token']}\r\n"
        while status == 202:
            http.writer.close()
            http, status, content = await call_until_served(n, "POST /locks/one", WAIT + session, b"")
        assert status == 201, content
        fencing_tokens.append(int(json.loads(content)["fence"], 16))
        await all_waiting.wait()
        if n == 0:  # the connection may have been idle for too long
            http = await Http.open()
        status, content = await http.call("DELETE /locks/one", session)
        assert status == 204, content
        http.writer.close()

    tasks = await start_gradually(options.clients, hold)
    report: Report = {"waiting": await memory(pid)}
    start = time.monotonic()
    all_waiting.set()
    await asyncio.gather(*tasks)
    assert fencing_tokens == sorted(set(fencing_tokens))
    return {**report, "seconds": round(time.monotonic() - start, 1)}


def jute_frame(body: bytes) -> bytes:
    return struct.pack(">i", len(body)) + body


def http2_frame(kind: int, flags: int, stream: int, body: bytes) -> bytes:
    return struct.pack(">I", len(body))[1:] + struct.pack(">BBI", kind, flags, stream) + body


def grpc_headers(stream: int, method: str) -> bytes:
    fields = {":method": "POST", ":scheme": "http", ":path": method, ":authority": "localhost",
              "content-type": "application/grpc"}
    block = b"".join(b"\0%c%s%c%s" % (len(k), k.encode(), len(v), v.encode()) for k, v in fields.items())
    return http2_frame(1, 4, stream, block)


def first_bytes(port: int, stalls: bool) -> bytes:
    """A client watches, and may also send half of a large request."""
    if port == HTTP_PORT:
        if stalls:
            return b"PUT /znodes/half HTTP/1.1\r\nHost: localhost\r\nContent-Length: 900000\r\n\r\n" + VALUE * 4
        return b"GET /watch?path=/watched HTTP/1.1\r\nHost: localhost\r\n\r\n"
    if port == ZOOKEEPER_PORT:
        handshake = jute_frame(struct.pack(">iqiqi16s?", 0, 0, 40_000, 0, 16, b"", False))
        exists = jute_frame(struct.pack(">ii", 1, 3) + jute_frame(b"/watched") + b"\1")
        return handshake + exists + (struct.pack(">i", 900_000) + VALUE * 4 if stalls else b"")
    watch = grpc_headers(1, "/etcdserverpb.Watch/Watch") + http2_frame(0, 0, 1, b"\0\0\0\0\5\n\3\n\1w")
    put = grpc_headers(3, "/etcdserverpb.KV/Put") + http2_frame(0, 0, 3, struct.pack(">BI", 0, 900_000))
    put += http2_frame(0, 0, 3, VALUE[:16_000]) * 3
    return b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(4, 0, 0, b"") + watch + (put if stalls else b"")


async def occupy(sockets: dict[tuple[int, int], socket.socket], data_is_full: asyncio.Event) -> None:
    """Keeps the ports full. Once the data is full too, every 20th client stalls, which fills the buffers."""
    ports = [HTTP_PORT, ZOOKEEPER_PORT, ETCD_PORT]
    while True:
        for (port, n), client in list(sockets.items()):
            try:
                if port == ZOOKEEPER_PORT and n % 20 != 19:
                    client.send(jute_frame(struct.pack(">ii", -2, 11)))
                while client.recv(65_536):
                    pass
            except BlockingIOError:
                continue
            except OSError:
                pass
            sockets.pop((port, n)).close()
        free = [
            (port, n) for n in range(MAX_CONNECTIONS) for port in ports
            if (port, n) not in sockets and (n % 20 != 19 or data_is_full.is_set())
        ]
        for port, n in free[:900]:
            with contextlib.suppress(OSError):
                sockets[port, n] = client = socket.socket()
                client.setblocking(False)
                client.bind(source(n))
                await asyncio.get_running_loop().sock_connect(client, ("127.0.0.1", port))
                client.send(first_bytes(port, n % 20 == 19))
            await asyncio.sleep(0.002)
        await asyncio.sleep(0.5)


async def full(pid: int, options: argparse.Namespace, ports_first: bool = False) -> Report:
    statuses: dict[int, int] = {}
    stored = 0

    async def fill_data() -> None:
        nonlocal stored
        rejections = 0
        while rejections < 50:  # the history is trimmed meanwhile
            status = await put(stored)
            stored, rejections = (stored + 1, 0) if status in (200, 201) else (stored, rejections + (status == 507))
            await asyncio.sleep(0 if status in (200, 201) else 0.1)

    async def overwrite(seconds: float) -> None:
        deadline, n = time.monotonic() + seconds, 0
        while time.monotonic() < deadline:
            status = await put(n % max(1, stored))
            statuses[status], n = statuses.get(status, 0) + 1, n + 1
            await asyncio.sleep(0.02)

    sockets: dict[tuple[int, int], socket.socket] = {}
    data_is_full = asyncio.Event()
    if not ports_first:
        await fill_data()
        data_is_full.set()
    clients = asyncio.ensure_future(occupy(sockets, data_is_full))
    if ports_first:
        await overwrite(60)
        await fill_data()
        data_is_full.set()
    await overwrite(options.seconds)
    report: Report = {"dataMb": stored * len(VALUE) >> 20, "writes": statuses, "full": await memory(pid)}
    status, content = await call_once("DELETE /znodes/data0")
    assert status == 204, content
    clients.cancel()
    for client in sockets.values():
        client.close()
    return report


async def probe(latencies: list[float]) -> None:
    while True:
        start = time.monotonic()
        status, content = await call_once("GET /actuator/health/liveness")
        assert status == 200, content
        latencies.append(time.monotonic() - start)
        await asyncio.sleep(1)


async def run(name: str, member: subprocess.Popen[bytes], options: argparse.Namespace) -> Report:
    while member.poll() is None:
        with contextlib.suppress(OSError):
            if (await call_once("GET /actuator/health/readiness"))[0] == 200:
                break
        await asyncio.sleep(0.5)
    latencies: list[float] = []
    probes = asyncio.ensure_future(probe(latencies))
    scenario = asyncio.ensure_future(
        workers(member.pid, options) if name == "workers"
        else lock(member.pid, options) if name == "lock"
        else full(member.pid, options, name == "ports-first")
    )
    await asyncio.wait([probes, scenario], return_when=asyncio.FIRST_COMPLETED)
    if probes.done():
        probes.result()
    probes.cancel()
    return {"scenario": name, **scenario.result(), "probes": len(latencies), "maxProbeMs": int(max(latencies) * 1000)}


def main() -> None:
    parser = argparse.ArgumentParser(prog="tools/measure overload", description=__doc__)
    parser.add_argument("scenarios", nargs="+", choices=["workers", "lock", "full", "ports-first"])
    parser.add_argument("--clients", type=int, default=5_000)
    parser.add_argument("--seconds", type=int, default=600, help="time at the limits")
    parser.add_argument("--heap", default="614m")
    options = parser.parse_args()
    for name in options.scenarios:
        with tempfile.TemporaryDirectory() as data, open(f"target/overload-{name}.log", "wb") as log:
            member = subprocess.Popen(
                [JAVA_BIN / "java", "-Xmx" + options.heap, "-XX:+IgnoreUnrecognizedVMOptions",
                 "-XX:+UseCompactObjectHeaders", "-jar", os.environ.get("QUORATE_JAR", "target/quorate.jar"),
                 f"--quorate.data-dir={data}", f"--server.port={HTTP_PORT}",
                 f"--quorate.zookeeper.port={ZOOKEEPER_PORT}", f"--quorate.etcd.port={ETCD_PORT}"],
                stdout=log, stderr=log,
            )
            try:
                report = asyncio.run(asyncio.wait_for(run(name, member, options), options.seconds + 600))
                if member.poll() is not None:
                    sys.exit(f"The member exited; see {log.name}.")
                print(json.dumps(report), flush=True)
            finally:
                member.kill()
                member.wait()


if __name__ == "__main__":
    main()
