"""A fleet registers and watches; the leader is killed; all members restart; half of the clients vanish.

Prints one line of JSON per target and phase: the seconds until 99 % of the clients were served (null: not within
--patience), how many were served at the end, how many live clients lost their session, and the HTTP rejections.
Exits with 1 if Quorate leaves a client unserved, expires a live session, or exits.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

HOME = Path(__file__).resolve().parents[2]
JAVA = os.environ["JAVA_HOME"] + "/bin/java"
ETCD = os.environ.get("QUORATE_ETCD", os.path.expanduser("~/.cache/quorate-compat/etcd")) + "/bin/etcd"
PROTOCOLS = {
    "quorate": ["http", "websocket", "zookeeper", "grpc", "etcd"], "zookeeper": ["zookeeper"], "etcd": ["grpc", "etcd"],
}
PORTS = {
    "http": 14000, "websocket": 14000, "zookeeper": 14010, "grpc": 14020, "etcd": 14020,
    "peer": 14030, "election": 14040,
}
IDS = (1, 2, 3)


def address(protocol: str, member: int) -> str:
    return f"127.0.0.1:{PORTS[protocol] + member}"


def stop(process: subprocess.Popen[str]) -> None:
    process.kill()
    process.wait()


def wait_for(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + 180
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"Timed out waiting for {what}; the members' logs are in target/fleet.")
        time.sleep(0.2)


def server_command(system: str, n: int, data: Path, options: argparse.Namespace) -> list[str]:
    java = [JAVA, "-Xmx" + options.heap, "-XX:+IgnoreUnrecognizedVMOptions", "-XX:+UseCompactObjectHeaders"]
    if system == "quorate":
        return [
            *java, *options.java_options.split(), "-jar", options.jar, f"--quorate.id={n}",
            f"--quorate.data-dir={data}", f"--server.port={PORTS['http'] + n}",
            f"--quorate.zookeeper.port={PORTS['zookeeper'] + n}", f"--quorate.etcd.port={PORTS['etcd'] + n}",
            "--quorate.members=" + ",".join(f"{k}@{address('peer', k)}" for k in IDS),
        ]
    if system == "etcd":
        client, peer = "http://" + address("etcd", n), "http://" + address("peer", n)
        return [
            ETCD, f"--name=e{n}", f"--data-dir={data}", "--listen-client-urls", client,
            "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
            "--initial-cluster", ",".join(f"e{k}=http://{address('peer', k)}" for k in IDS),
        ]
    (data / "myid").write_text(str(n))
    (data / "zoo.cfg").write_text(
        f"tickTime=2000\ninitLimit=100\nsyncLimit=5\ndataDir={data}\nclientPort={PORTS['zookeeper'] + n}\n"
        "clientPortAddress=127.0.0.1\nclientPortListenBacklog=4096\nadmin.enableServer=false\n"
        + "".join(f"server.{k}={address('peer', k)}:{PORTS['election'] + k}\n" for k in IDS)
    )
    script = 'QUORATE_HOME=$PWD; quorate_mvn() { ./mvnw "$@"; }; . tools/lib/zookeeper.sh; quorate_zookeeper 3.9.5'
    libraries = subprocess.check_output(["bash", "-c", script], cwd=HOME, text=True).strip()
    return [*java, "-cp", libraries, "org.apache.zookeeper.server.quorum.QuorumPeerMain", str(data / "zoo.cfg")]


class Member:
    def __init__(self, system: str, n: int, options: argparse.Namespace, cleanup: contextlib.ExitStack) -> None:
        self.system, self.n, self.cleanup = system, n, cleanup
        self.command = server_command(system, n, Path(cleanup.enter_context(tempfile.TemporaryDirectory())), options)
        self.log = cleanup.enter_context(open(HOME / f"target/fleet/{system}-{n}.log", "w"))
        self.start()

    def start(self) -> None:
        self.process = subprocess.Popen(self.command, stdout=self.log, stderr=self.log, text=True)
        self.cleanup.callback(stop, self.process)

    def get(self, protocol: str, path: str) -> bytes:
        with urllib.request.urlopen(f"http://{address(protocol, self.n)}{path}", timeout=5) as response:
            return bytes(response.read())

    def is_ready(self) -> bool:
        try:
            if self.system == "etcd":
                return bool(self.get("etcd", "/readyz"))
            return bool(self.role() and (self.system != "quorate" or self.get("http", "/actuator/health/readiness")))
        except OSError:
            return False

    def role(self) -> str | None:
        try:
            if self.system == "etcd":
                return "leader" if b"etcd_server_is_leader 1" in self.get("etcd", "/metrics") else "follower"
            with socket.create_connection(("127.0.0.1", PORTS["zookeeper"] + self.n), 5) as connection:
                connection.sendall(b"srvr")
                mode = re.search(r"Mode: (leader|follower)", connection.makefile().read())
                return mode[1] if mode else None
        except OSError:
            return None

    def usage(self) -> tuple[float, int]:
        """Returns the CPU seconds so far, and the resident MB."""
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        ticks, pages = int(fields[11]) + int(fields[12]), int(fields[21])
        return ticks / os.sysconf("SC_CLK_TCK"), pages * os.sysconf("SC_PAGE_SIZE") >> 20


class Clients:
    """The process that runs all clients of one protocol."""

    def __init__(self, protocol: str, options: argparse.Namespace, cleanup: contextlib.ExitStack) -> None:
        hosts = ",".join(address(protocol, n) for n in IDS)
        command = [str(HOME / "target/fleet/clients"), protocol, hosts, str(options.clients), str(options.timeout)]
        # etcd's library misses its own deadlines unless it gets a scheduling group (autogroup) and rare GC cycles.
        is_library = protocol == "etcd"
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=is_library,
            env={**os.environ, "GOGC": "400"} if is_library else None,
        )
        cleanup.callback(stop, self.process)
        self.served = self.expired = self.rejected = 0
        threading.Thread(target=self.read_counts, daemon=True).start()

    def read_counts(self) -> None:
        for line in self.process.stdout or []:
            self.served, self.expired, self.rejected = map(int, line.split())


def run(target: str, options: argparse.Namespace, cleanup: contextlib.ExitStack) -> bool:
    """Returns whether every phase served all clients, and lost no session and no member."""
    system, protocols = target.split(":")
    members = [Member(system, n, options, cleanup) for n in IDS]
    wait_for(lambda: all(member.is_ready() for member in members), f"{system} to start")
    fleet = [Clients(protocol, options, cleanup) for protocol in protocols.split("+")]

    def report(name: str, **figures: float | None) -> None:
        print(json.dumps({"target": target, "phase": name, **figures}), flush=True)

    def phase(name: str, clients_each: int, live_members: int) -> bool:
        """Waits until the clients have been served for a whole session timeout."""
        start, since, count = time.monotonic(), None, clients_each * len(fleet)
        expired, rejected = sum(c.expired for c in fleet), sum(c.rejected for c in fleet)
        while True:
            time.sleep(0.1)
            now, served = time.monotonic() - start, sum(c.served for c in fleet)
            since = (since or now) if served >= 0.99 * count else None
            is_steady = since is not None and now > max(since, options.timeout) + options.timeout
            if is_steady and served == count or now > options.patience + options.timeout:
                break
        expired, rejected = sum(c.expired for c in fleet) - expired, sum(c.rejected for c in fleet) - rejected
        exits = live_members - sum(member.process.poll() is None for member in members)
        seconds = round(since, 1) if since and is_steady else None
        report(name, seconds=seconds, served=served, expired=expired, rejected=rejected, exits=exits)
        return is_steady and served == count and exits == 0

    passed = phase("register", options.clients, 3)
    cpu_seconds = sum(member.usage()[0] for member in members)
    time.sleep(options.timeout)
    cores = (sum(member.usage()[0] for member in members) - cpu_seconds) / options.timeout
    report("steady", cores=round(cores, 2), resident_mb=max(member.usage()[1] for member in members))
    if not passed:
        return False
    wait_for(lambda: any(member.role() == "leader" for member in members), "a leader")
    stop(max(members, key=lambda member: member.role() == "leader").process)
    passed &= phase("leader_killed", options.clients, 2)
    for member in members:
        stop(member.process)
    time.sleep(5)
    for member in members:
        member.start()
    passed &= phase("all_restarted", options.clients, 3)
    for clients in fleet:
        print(file=clients.process.stdin, flush=True)
    passed &= phase("half_vanished", (options.clients + 1) // 2, 3)
    return passed and not any(clients.expired for clients in fleet)


def main() -> int:
    targets = [f"{system}:{protocol}" for system, protocols in PROTOCOLS.items() for protocol in protocols]
    parser = argparse.ArgumentParser(prog="tools/bench fleet", description=__doc__)
    parser.add_argument("--clients", type=int, default=5000, help="per protocol")
    parser.add_argument("--timeout", type=int, default=10, help="session timeout in seconds")
    parser.add_argument("--patience", type=int, default=240, help="seconds after which a phase fails")
    parser.add_argument("--heap", default="614m")
    parser.add_argument("--jar", default=str(HOME / "target/quorate.jar"))
    parser.add_argument("--java-options", default="", help="for Quorate's JVMs")
    parser.add_argument("targets", nargs="*", default=targets, help="SYSTEM:PROTOCOL[+PROTOCOL...]; default: all")
    options = parser.parse_args()
    for target in options.targets:
        system, _, protocols = target.partition(":")
        if not set(protocols.split("+")) <= set(PROTOCOLS.get(system, [])):
            parser.error(f"unknown target {target}; choose from {', '.join(targets)}")
        if system == "quorate" and not os.path.exists(options.jar):
            parser.error(f"{options.jar} is missing; build it with ./mvnw -DskipTests package")
        if system == "etcd":
            subprocess.run([HOME / "tools/compat/etcd/prepare"], check=True)
    build = ["go", "build", "-buildvcs=false", "-o", str(HOME / "target/fleet/clients"), "./fleet"]
    subprocess.run(build, cwd=HOME / "tools/compat/etcd", check=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    failed = False
    for target in options.targets:
        with contextlib.ExitStack() as cleanup:
            failed |= not run(target, options, cleanup) and target.startswith("quorate:")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
