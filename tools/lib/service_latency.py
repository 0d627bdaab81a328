"""Measures the time from sending a registration or a drain until DNS and a long poll show it on every member.

Run by `tools/measure services`: service_latency.py INSTANCES SERVICES CHANGES HTTP_PORT:DNS_PORT...

Every service has a waiting long poll on every member. DNS is queried every 1 ms. The instances have no sessions.
"""

import asyncio
import json
import math
import struct
import sys
import time
from dataclasses import dataclass, field
from typing import cast

HOST = "127.0.0.1"
WARM_UP_CHANGES = 200
WRITERS = 16
TIMEOUT_SECONDS = 60

Connection = tuple[asyncio.StreamReader, asyncio.StreamWriter]


@dataclass
class Member(asyncio.DatagramProtocol):
    http_port: int
    dns_port: int
    datagrams: asyncio.Queue[bytes] = field(default_factory=asyncio.Queue)
    # The service and its number of instances, for each completed long poll.
    updates: asyncio.Queue[tuple[str, int]] = field(default_factory=asyncio.Queue)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.DatagramTransport, transport)

    def datagram_received(self, data: bytes, _: object) -> None:
        self.datagrams.put_nowait(data)

    async def follow(self, service: str) -> None:
        etag = '"none"'
        client = HttpClient(self.http_port)
        while True:
            latest, body = await client.send("GET", service, "", f"If-None-Match: {etag}\r\nPrefer: wait=60\r\n")
            if body:
                etag = latest
                self.updates.put_nowait((service, len(json.loads(body)["instances"])))

    async def await_poll(self, service: str, count: int) -> float:
        update = await self.updates.get()
        if update != (service, count):
            raise RuntimeError(f"expected {service} with {count} instances, but a poll returned {update}")
        return time.perf_counter()

    async def await_dns(self, service: str, count: int) -> float:
        name = b"".join(bytes([len(label)]) + label.encode() for label in (service, "service", "quorate", ""))
        srv_with_edns = struct.pack("!HHBHHIH", 33, 1, 0, 41, 4096, 0, 0)
        while True:
            self.transport.sendto(struct.pack("!6H", 1, 0, 1, 0, 0, 1) + name + srv_with_edns)
            if struct.unpack_from("!H", await self.datagrams.get(), 6)[0] == count:
                return time.perf_counter()
            await asyncio.sleep(0.001)


@dataclass
class HttpClient:
    port: int
    connection: Connection | None = None

    async def send(self, method: str, path: str, body: str, headers: str = "") -> tuple[str, bytes]:
        """Returns the ETag and the body."""
        reader, writer = self.connection = self.connection or await asyncio.open_connection(HOST, self.port)
        start = f"{method} /services/{path} HTTP/1.1\r\nHost: {HOST}\r\n"
        writer.write(f"{start}{headers}Content-Length: {len(body)}\r\n\r\n{body}".encode())
        status, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
        fields = dict(line.split(": ", 1) for line in lines)
        content = await reader.readexactly(int(fields.get("Content-Length", 0)))
        if int(status.split()[1]) >= 400:
            raise RuntimeError(f"{method} {path}: {content.decode()}")
        if fields.get("Connection") == "close":
            writer.close()
            self.connection = None
        return fields["ETag"], content


def registration(index: int) -> str:
    return json.dumps({"address": f"10.0.0.{index + 1}", "port": 8080, "metadata": {"zone": "a"}})


async def register(member: Member, services: list[str], size: int) -> None:
    client = HttpClient(member.http_port)
    for service in services:
        for index in range(size):
            await client.send("PUT", f"{service}/{index}", registration(index))


async def measure(members: list[Member], services: list[str], size: int, changes: int) -> None:
    writers = [HttpClient(member.http_port) for member in members]
    dns_ms, poll_ms = [], []
    for change in range(WARM_UP_CHANGES + changes):
        service = services[change // 2 % len(services)]
        method, body = ("PATCH", '{"enabled":false}') if change % 2 else ("PUT", registration(size))
        count = size + 1 if method == "PUT" else size
        start = time.perf_counter()
        async with asyncio.timeout(TIMEOUT_SECONDS):
            _, dns, polls = await asyncio.gather(
                writers[change % len(writers)].send(method, f"{service}/{size}", body),
                asyncio.gather(*(member.await_dns(service, count) for member in members)),
                asyncio.gather(*(member.await_poll(service, count) for member in members)),
            )
        dns_ms.append(1000 * (max(dns) - start))
        poll_ms.append(1000 * (max(polls) - start))
        await asyncio.sleep(0.02)
    print(f"{size * len(services)} instances, {len(services)} services, {changes} changes, until the last member:")
    for title, samples in ("DNS", dns_ms), ("long poll", poll_ms):
        ordered = sorted(samples[WARM_UP_CHANGES:])
        p50, p99 = (ordered[math.ceil(share * changes) - 1] for share in (0.5, 0.99))
        print(f"  {title}: p50 {p50:.1f} ms, p99 {p99:.1f} ms, max {ordered[-1]:.1f} ms")


async def main() -> None:
    instance_count, service_count, changes = map(int, sys.argv[1:4])
    members = [Member(int(http), int(dns)) for http, dns in (ports.split(":") for ports in sys.argv[4:])]
    services = [f"service-{index}" for index in range(service_count)]
    size = instance_count // service_count
    if not 1 <= size <= 90:
        sys.exit("a service must have 1 to 90 instances, so that they fit in a UDP response")
    await asyncio.gather(*(register(members[i % len(members)], services[i::WRITERS], size) for i in range(WRITERS)))
    async with asyncio.TaskGroup() as tasks:
        followers = []
        for member in members:
            address = (HOST, member.dns_port)
            await asyncio.get_running_loop().create_datagram_endpoint(lambda: member, remote_addr=address)
            for service in services:
                followers.append(tasks.create_task(member.follow(service)))
                await member.await_poll(service, size)
        await measure(members, services, size, changes)
        for follower in followers:
            follower.cancel()


asyncio.run(main())
