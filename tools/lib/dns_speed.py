"""Compares the DNS port of one member with NSD, which serves the same records from one process.

Run by `tools/measure dns`: dns_speed.py ROUNDS SECONDS DIRECTORY MEMBER_PID HTTP_PORT DNS_PORT

The services have 5 and 5,000 instances on the same 5 addresses, so their A and AAAA responses are of equal size. Each
round measures both servers in turn. The load comes from several loopback networks, to stay below the member's rate
limit per network.
"""

import json
import re
import socket
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path

from harness import free_port

ROUNDS, SECONDS, HOME = int(sys.argv[1]), float(sys.argv[2]), Path(sys.argv[3])
MEMBER_PID, HTTP_PORT, DNS_PORT = map(int, sys.argv[4:7])
HOST = "127.0.0.1"
SERVICES = {"small": 5, "large": 5_000}
ADDRESSES = [f"10.0.0.{i}" for i in range(1, 6)]
QUERIES = [("small", "SRV"), ("small", "A"), ("large", "A"), ("small", "AAAA"), ("large", "AAAA")]
NETWORKS = 48
WRITERS = 16
LATENCY_RATE = 2_000
TIMEOUT_SECONDS = 60


@dataclass
class Server:
    name: str
    pid: int
    port: int

    def processes(self) -> list[Path]:
        found = [Path(f"/proc/{self.pid}")]
        for process in found:
            for children in process.glob("task/*/children"):
                found += [Path(f"/proc/{pid}") for pid in read(children).split()]
        return found

    def cpu_nanos(self) -> dict[Path, int]:
        """Returns the CPU time by thread."""
        files = [file for process in self.processes() for file in process.glob("task/*/schedstat")]
        return {file: int(text.split()[0]) for file in files if (text := read(file))}

    def memory_mb(self) -> float:
        return sum(field(r"Pss: +(\d+)", read(process / "smaps_rollup")) for process in self.processes()) / 1024

    def lookup(self, service: str, kind: str) -> list[str]:
        dig = ["dig", "-r", "+short", f"@{HOST}", "-p", str(self.port), f"{service}.service.quorate", kind]
        return sorted(subprocess.run(dig, capture_output=True, text=True).stdout.splitlines())

    def dnsperf(self, service: str, kind: str, *options: str) -> subprocess.Popen[str]:
        queries = HOME / f"{service}-{kind}"
        if not queries.exists():
            queries.write_text(f"{service}.service.quorate {kind}\n" * 1_000)
        command = ["dnsperf", "-s", HOST, "-p", str(self.port), "-d", str(queries), "-l", str(SECONDS), *options]
        return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)

    def saturate(self, service: str, kind: str) -> tuple[float, float]:
        """Returns the queries per second, and the microseconds of CPU time per query."""
        before = self.cpu_nanos()
        clients = [self.dnsperf(service, kind, "-q", "4", "-a", f"127.0.{i}.1") for i in range(1, NETWORKS + 1)]
        reports = [report_of(client) for client in clients]
        nanos = sum(after - before.get(thread, 0) for thread, after in self.cpu_nanos().items())
        count = sum(field(r"NOERROR (\d+)", report) for report in reports)
        return count / SECONDS, nanos / count / 1_000

    def p99_ms(self) -> float:
        report = report_of(self.dnsperf(*QUERIES[0], "-v", "-Q", str(LATENCY_RATE)))
        seconds = [float(value) for value in re.findall(r"(?m)^> NOERROR .* ([\d.]+)$", report)]
        return 1_000 * statistics.quantiles(seconds, n=100)[-1]


def read(file: Path) -> str:
    try:
        return file.read_text()
    except (FileNotFoundError, ProcessLookupError):  # the thread has ended
        return ""


def field(pattern: str, text: str) -> float:
    match = re.search(pattern, text)
    if match is None:
        raise RuntimeError(f"no {pattern} in {text}")
    return float(match[1])


def report_of(client: subprocess.Popen[str]) -> str:
    report = client.communicate()[0]
    if field(r"Queries sent: +(\d+)", report) != field(r"NOERROR (\d+)", report):
        raise RuntimeError(f"queries were lost or failed: {report[-1000:]}")
    return report


def send(method: str, path: str, body: str = "") -> str:
    connection = HTTPConnection(HOST, HTTP_PORT, timeout=TIMEOUT_SECONDS)
    connection.request(method, path, body)
    response = connection.getresponse()
    text = response.read().decode()
    connection.close()
    if response.status >= 300:
        raise RuntimeError(f"{method} {path}: {text}")
    return text


def instances(service: str) -> list[tuple[str, int]]:
    return [(ADDRESSES[i % len(ADDRESSES)], 8_000 + i) for i in range(SERVICES[service])]


def register(service: str, address: str, port: int) -> None:
    send("PUT", f"/services/{service}/{port}", json.dumps({"address": address, "port": port}))


def start_nsd(port: int) -> subprocess.Popen[bytes]:
    targets = {address: socket.inet_aton(address).hex() + ".addr" for address in ADDRESSES}
    records = ["$TTL 1", "@ SOA @ nobody.invalid. 1 3600 1200 604800 1", "@ NS @", f"@ A {HOST}"]
    records += [f"{target} A {address}" for address, target in targets.items()]
    for service in SERVICES:
        records += [f"{service}.service A {address}" for address in ADDRESSES]
        records += [f"{service}.service SRV 1 1 {number} {targets[address]}" for address, number in instances(service)]
    (HOME / "zone").write_text("\n".join(records) + "\n")
    (HOME / "nsd.conf").write_text(f"""server:
  ip-address: {HOST}@{port}
  server-count: 1
  rrl-ratelimit: 0
  minimal-responses: yes
  username: ""
  pidfile: ""
  zonesdir: {HOME}
  zonelistfile: {HOME}/zone.list
  xfrdfile: ""
  xfrdir: {HOME}
  logfile: {HOME}/nsd.log
remote-control:
  control-enable: no
zone:
  name: quorate
  zonefile: zone
""")
    return subprocess.Popen(["nsd", "-d", "-c", HOME / "nsd.conf"], stderr=subprocess.DEVNULL)


def summary(values: list[float], digits: int) -> str:
    return "{1:,.{0}f} ({2:,.{0}f} to {3:,.{0}f})".format(digits, statistics.median(values), min(values), max(values))


def compare(servers: list[Server]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while any(servers[0].lookup(*query) != servers[1].lookup(*query) for query in QUERIES):
        if time.monotonic() > deadline:
            sys.exit("the servers' records differ: " + read(HOME / "nsd.log"))
    for query in 2 * QUERIES:  # JIT warm-up
        servers[0].saturate(*query)
    rows: dict[tuple[str, int], dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for index in range(ROUNDS):
        ordered = servers[::-1] if index % 2 else servers
        for service, kind in QUERIES:
            for server in ordered:
                rate, micros = server.saturate(service, kind)
                rows[f"{kind}, {SERVICES[service]:,} instances: queries/s", 0][server.name].append(rate)
                rows[f"{kind}, {SERVICES[service]:,} instances: CPU µs per query", 1][server.name].append(micros)
        for server in ordered:
            rows[f"SRV at {LATENCY_RATE:,} queries/s: p99, ms", 2][server.name].append(server.p99_ms())
            rows["memory (PSS), MB", 0][server.name].append(server.memory_mb())
    metrics = send("GET", "/actuator/prometheus")
    if field(r"(?m)^quorate_dns_rate_limited_total\S* (\S+)", metrics) > 0:
        sys.exit("the member's rate limit shortened responses: raise NETWORKS")
    print(f"| median (range) of {ROUNDS} rounds of {SECONDS:g} s | {servers[0].name} | {servers[1].name} |")
    print("| --- | --- | --- |")
    for (title, digits), values in rows.items():
        print(f"| {title} |", *(summary(values[server.name], digits) + " |" for server in servers))


def main() -> None:
    with ThreadPoolExecutor(WRITERS) as pool:
        for write in [pool.submit(register, name, *instance) for name in SERVICES for instance in instances(name)]:
            write.result()
    port = free_port()
    nsd = start_nsd(port)
    try:
        compare([Server("Quorate", MEMBER_PID, DNS_PORT), Server("NSD", nsd.pid, port)])
    finally:
        nsd.terminate()
        nsd.wait()


main()
