"""Quorate's client libraries, beside Curator and kazoo on ZooKeeper, or with `--peer etcd` beside etcd's clients.

Both clusters use mTLS. A library and its peer take turns, window by window. Prints each round to standard error, and a
Markdown table to standard output. Any failed call ends the run with status 1. By default it takes about 13 minutes.
"""

from __future__ import annotations

import argparse
import base64
import contextlib
import json
import math
import os
import select
import shutil
import signal
import statistics
import subprocess
import sys
import urllib.request
from pathlib import Path
from typing import NamedTuple

from clusters import (
    HOME,
    JAVA,
    ZOOKEEPER_VERSION,
    Cluster,
    Member,
    add_cluster_options,
    peer_classpath,
    stop,
    usage,
    wait_for,
    zookeeper_classpath,
)

CURATOR_VERSION = "5.9.0"
KAZOO_VERSION = "2.11.0"
JETCD_VERSION = "0.8.6"
PYETCD_VERSION = "0.0.7"
ETCD3_VERSION = "1.1.2"
LISTED_ENTRIES = 20_000  # the applications check this
SOURCES = HOME / "src/bench"
JAVA_PACKAGE = SOURCES / "java/io/quorate/bench/libraries"
BUILD = HOME / "target/libraries"
RESPONSE_TIMEOUT_S = 120  # beyond the window

LIBRARIES = {"java": "Java", "python": "Python", "javascript": "JavaScript"}
LABELS = {
    "session": "`session` get",
    "linearizable": "linearizable get",
    "set": "set",
    "lock": "lock and release",
    "list": "`list`",
    "getAll": "`getAll`",
}


class Workload(NamedTuple):
    call: str
    concurrency: int

    def __str__(self) -> str:
        return f"{LABELS[self.call]}, {self.concurrency} in flight"


class Peer(NamedTuple):
    libraries: dict[str, str]  # by language
    workloads: list[Workload]
    method: str


PEERS = {
    "zookeeper": Peer(
        {"java": "Curator", "python": "kazoo"},
        [
            *(Workload(call, concurrency) for call in ("session", "linearizable", "set") for concurrency in (1, 16)),
            Workload("set", 128),
            Workload("lock", 1),
        ],
        f"ZooKeeper {ZOOKEEPER_VERSION}, Curator {CURATOR_VERSION}, kazoo {KAZOO_VERSION}."
        " On ZooKeeper, a `session` get is a plain get, and a linearizable one is a sync followed by a get.",
    ),
    "etcd": Peer(
        {"java": "jetcd", "python": "pyetcd", "javascript": "etcd3"},
        [Workload("list", 1), Workload("getAll", 1)],
        f"jetcd {JETCD_VERSION}, etcd-sdk-python {PYETCD_VERSION}, etcd3 {ETCD3_VERSION}."
        f" Each call puts {LISTED_ENTRIES:,} values of 100 bytes in a map. On etcd, both are a range.",
    ),
}


class Window(NamedTuple):
    rate: float
    p99_ms: float
    cpu_us: float
    resident_mb: int


Round = dict[str, Window]  # by library, Quorate's first


class Application:
    """A process from src/bench that calls one library, on one member.

    Its arguments are HOST:PORT, a client's folder from `quorate init` (empty for plaintext), and one path per thread,
    at which it creates a znode. For each input line `CALL THREADS SECONDS`, the threads repeat the call for that long,
    and at least once. It then prints `CALLS SECONDS P99_MS`. If a call fails, it prints the error and exits.
    """

    def __init__(
        self, library: str, command: list[str], member: Member, threads: int, cleanup: contextlib.ExitStack
    ) -> None:
        self.library, self.member, cluster = library, member, member.cluster
        address = cluster.address("http" if cluster.system == "quorate" else cluster.system, member.n)
        credentials = "" if cluster.options.plaintext else str(cluster.folder / "app")
        paths = [f"/{library}-{n}" for n in range(threads)]
        self.process = subprocess.Popen(
            [*command, address, credentials, *paths], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )
        cleanup.callback(stop, self.process)

    def measure(self, workload: Workload, length_s: float) -> Window:
        assert self.process.stdin and self.process.stdout
        cpu_before_s = usage(self.process)[0]
        with contextlib.suppress(BrokenPipeError):  # reported below
            print(workload.call, workload.concurrency, length_s, file=self.process.stdin, flush=True)
        if not select.select([self.process.stdout], [], [], length_s + RESPONSE_TIMEOUT_S)[0]:
            sys.exit(f"{self.library} hangs in {workload}; the members' logs are in target/fleet.")
        response = self.process.stdout.readline()
        if not response:
            sys.exit(f"{self.library} failed in {workload}; the members' logs are in target/fleet.")
        calls, seconds, p99_ms = map(float, response.split())
        cpu_s, resident_mb = usage(self.process)
        return Window(calls / seconds, p99_ms, (cpu_s - cpu_before_s) * 1e6 / calls, resident_mb)


def build_application(library: str) -> list[str]:
    """Returns the command that starts it."""
    if library == "Java":
        return compile_java(
            JAVA_PACKAGE / "QuorateApplication.java", [], sorted((HOME / "clients/java/src/main/java").rglob("*.java"))
        )
    if library == "Curator":
        # Without a configuration, Logback would write debug messages to standard output.
        jars = [jar for jar in zookeeper_classpath(CURATOR_VERSION).split(":") if "logback" not in Path(jar).name]
        return compile_java(JAVA_PACKAGE / "CuratorApplication.java", jars, [])
    if library == "jetcd":
        classpath = peer_classpath("quorate_peer", f"jetcd-{JETCD_VERSION}", f"io.etcd:jetcd-core:{JETCD_VERSION}")
        return compile_java(SOURCES / "jetcd/JetcdApplication.java", classpath.split(":"), [])
    if library == "Python":
        dependencies = subprocess.check_output([HOME / "tools/lib/python-dependencies", sys.executable], text=True)
        return python_command("quorate", HOME / "clients/python/src", Path(dependencies.strip()))
    if library == "kazoo":
        return python_command("kazoo", install_python(f"kazoo=={KAZOO_VERSION}"))
    if library == "pyetcd":
        return python_command("pyetcd", install_python(f"etcd-sdk-python=={PYETCD_VERSION}", "grpcio", "protobuf"))
    if not (shutil.which("node") and shutil.which("npm")):
        sys.exit("The JavaScript library requires Node.js and npm: install them, or pass --libraries java python.")
    application = ["node", str(SOURCES / "javascript/application.mjs")]
    if library == "etcd3":
        install = ["npm", "install", "--silent", "--prefix", str(BUILD / "etcd3"), f"etcd3@{ETCD3_VERSION}"]
        subprocess.run(install, stdout=sys.stderr, check=True)
        return ["env", f"NODE_PATH={BUILD / 'etcd3/node_modules'}", *application, "etcd3"]
    subprocess.run([HOME / "tools/lib/install-javascript"], check=True)
    return [*application, "quorate"]


def install_python(requirement: str, *undeclared_dependencies: str) -> Path:
    packages = BUILD / requirement.replace("==", "-")
    if not packages.exists():
        pip = [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check"]
        requirements = [requirement, *undeclared_dependencies]
        subprocess.run([*pip, "--target", str(packages), *requirements], stdout=sys.stderr, check=True)
    return packages


def compile_java(main: Path, jars: list[str], library_sources: list[Path]) -> list[str]:
    classes = BUILD / main.stem
    shutil.rmtree(classes, ignore_errors=True)
    classpath = ":".join([str(classes), *jars])
    sources = [main, JAVA_PACKAGE / "WindowRunner.java", *library_sources]
    subprocess.run([JAVA + "c", "-proc:none", "-nowarn", "-d", classes, "-cp", classpath, *sources], check=True)
    # The JVM's own warnings go to standard output by default.
    options = ["-Xlog:disable", "-Xlog:all=warning:stderr", "--enable-native-access=ALL-UNNAMED"]
    return [JAVA, *options, "-cp", classpath, f"io.quorate.bench.libraries.{main.stem}"]


def python_command(library: str, *packages: Path) -> list[str]:
    path = os.pathsep.join(map(str, packages))
    return ["env", f"PYTHONPATH={path}", sys.executable, str(SOURCES / "python/application.py"), library]


def store_listed_entries(cluster: Cluster) -> None:
    """Stores /listed/0, /listed/1 and so on, as znodes or as keys."""

    def encoded(text: str) -> str:
        return base64.b64encode(text.encode()).decode()

    for first in range(0, LISTED_ENTRIES, 100):
        values = {f"/listed/{n}": f"{n:x}".ljust(100, "v") for n in range(first, first + 100)}
        body: object
        if cluster.system == "etcd":
            url = cluster.address("etcd", 1) + "/v3/kv/txn"
            body = {"success": [{"request_put": {"key": encoded(k), "value": encoded(v)}} for k, v in values.items()]}
        else:
            url = cluster.address("http", 1) + "/txn"
            body = {"then": [{"upsert": path, "data": data, "parents": True} for path, data in values.items()]}
        request = urllib.request.Request(cluster.scheme + url, json.dumps(body).encode())
        urllib.request.urlopen(request, timeout=30, context=cluster.tls_context("app")).close()


def find_member(cluster: Cluster, role: str) -> Member:
    if len(cluster.members) == 1:
        return cluster.members[0]
    wait_for(lambda: any(member.role() == role for member in cluster.members), f"a {role}")
    return max(cluster.members, key=lambda member: member.role() == role)


def run_rounds(
    label: str, count: int, applications: list[Application], workloads: list[Workload], window_s: float
) -> dict[Workload, list[Round]]:
    """The applications swap their order in each round, so that neither always follows the other's load."""
    rounds: dict[Workload, list[Round]] = {workload: [] for workload in workloads}
    for n in range(count):
        order = applications[::-1] if n % 2 else applications
        for workload in workloads:
            windows = {application.library: application.measure(workload, window_s) for application in order}
            rounds[workload].append({application.library: windows[application.library] for application in applications})
            figures = (f"{name} {w.rate:,.0f}/s at {w.cpu_us:,.0f} µs" for name, w in rounds[workload][-1].items())
            print(f"{label} {n + 1}/{count}, {workload}: {', '.join(figures)}", file=sys.stderr, flush=True)
    return rounds


def table_row(workload: Workload, rounds: list[Round]) -> str:
    by_library = [[each[library] for each in rounds] for library in rounds[0]]
    ratio = ""
    if len(by_library) == 2:
        ratios = [ours.rate / theirs.rate for ours, theirs in (each.values() for each in rounds)]
        ratio = f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"
    cells = [
        str(workload),
        " / ".join(rounds[0]),
        " / ".join(f"{statistics.median(w.rate for w in windows):,.0f}" for windows in by_library),
        " / ".join(f"{statistics.median(w.p99_ms for w in windows):,.1f}" for windows in by_library),
        " / ".join(f"{statistics.median(w.cpu_us for w in windows):,.0f}" for windows in by_library),
        " / ".join(f"{max(w.resident_mb for w in windows):,}" for windows in by_library),
        ratio,
    ]
    return f"| {' | '.join(cells)} |"


def print_report(rows: list[str], notes: list[str], options: argparse.Namespace) -> None:
    cluster = "1 member" if options.members == 1 else f"{options.members} members, clients on a {options.role}"
    print(
        "",
        "| workload | libraries | per second | p99, ms | client CPU time each, µs | client resident, MB"
        " | ratio (range) |",
        "| --- | --- | ---: | ---: | ---: | ---: | ---: |",
        *rows,
        "",
        f"{cluster}, {'plaintext' if options.plaintext else 'mTLS'}, {len(os.sched_getaffinity(0))} cores.",
        f"Medians of {options.rounds} paired rounds of {options.window:g} s; memory is the maximum."
        " A ratio above 1 favours Quorate.",
        PEERS[options.peer].method,
        *notes,
        sep="\n",
    )


def run(options: argparse.Namespace, cleanup: contextlib.ExitStack) -> None:
    peer = PEERS[options.peer]
    workloads = peer.workloads
    threads = max(workload.concurrency for workload in workloads)
    pairs = [
        [libraries[language] for libraries in (LIBRARIES, peer.libraries) if language in libraries]
        for language in LIBRARIES
        if language in options.libraries
    ]
    systems = {name: "quorate" if name in LIBRARIES.values() else options.peer for pair in pairs for name in pair}
    commands = {library: build_application(library) for library in systems}
    clusters = {system: Cluster(system, options.members, options, cleanup) for system in sorted(set(systems.values()))}
    if options.peer == "etcd":
        for cluster in clusters.values():
            store_listed_entries(cluster)
    rows: list[str] = []
    notes: list[str] = []
    for pair in pairs:
        # The first pair warms up the clusters too.
        warm_up_s = options.warm_up if pair is pairs[0] else 0
        warm_up_rounds = max(1, math.ceil(warm_up_s / (len(workloads) * options.window)))
        with contextlib.ExitStack() as running:
            applications = [
                Application(name, commands[name], find_member(clusters[systems[name]], options.role), threads, running)
                for name in pair
            ]
            run_rounds("warm-up", warm_up_rounds, applications, workloads, options.window)
            rounds = run_rounds("round", options.rounds, applications, workloads, options.window)
        pair_rows = [table_row(workload, rounds[workload]) for workload in workloads]
        print(*pair_rows, sep="\n", file=sys.stderr, flush=True)
        rows += pair_rows
        notes += [
            f"The member of {application.library} did not remain a {options.role}; repeat the run."
            for application in applications
            if options.members > 1 and application.member.role() != options.role
        ]
    print_report(rows, notes, options)


def main() -> None:
    parser = argparse.ArgumentParser(prog="tools/bench libraries", description=__doc__)
    parser.add_argument("--libraries", nargs="+", choices=LIBRARIES, default=list(LIBRARIES), help="default: all")
    parser.add_argument("--peer", choices=PEERS, default="zookeeper", help="default: zookeeper; etcd compares listings")
    parser.add_argument("--window", type=float, default=3, help="seconds per library and workload; default: 3")
    parser.add_argument("--rounds", type=int, default=3, help="default: 3")
    parser.add_argument("--warm-up", type=float, default=135, help="seconds of load per cluster; default: 135")
    parser.add_argument("--members", type=int, choices=[1, 3, 5], default=3, help="default: 3")
    parser.add_argument(
        "--role", choices=["follower", "leader"], default="follower", help="of the clients' member; default: follower"
    )
    add_cluster_options(parser)
    options = parser.parse_args()
    if options.window <= 0 or options.rounds < 1:
        parser.error("--window and --rounds must be positive")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with contextlib.ExitStack() as cleanup:
        run(options, cleanup)


if __name__ == "__main__":
    main()
