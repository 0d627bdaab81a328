"""Quorate's client libraries, beside Curator and kazoo on a ZooKeeper ensemble.

Both clusters use mTLS. A library and its peer take turns, window by window. Prints each round to standard error, and a
Markdown table to standard output. Any failed call ends the run with status 1. By default it takes about 13 minutes.
"""

from __future__ import annotations

import argparse
import contextlib
import math
import os
import select
import shutil
import signal
import statistics
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

from clusters import (
    HOME,
    JAVA,
    ZOOKEEPER_VERSION,
    Cluster,
    Member,
    add_cluster_options,
    stop,
    usage,
    wait_for,
    zookeeper_classpath,
)

CURATOR_VERSION = "5.9.0"
KAZOO_VERSION = "2.11.0"
SOURCES = HOME / "src/bench"
BUILD = HOME / "target/libraries"
RESPONSE_TIMEOUT_S = 120  # beyond the window

# Each of Quorate's libraries, followed by its peer on ZooKeeper.
PAIRS = {"java": ["Java", "Curator"], "python": ["Python", "kazoo"], "javascript": ["JavaScript"]}
ZOOKEEPER_LIBRARIES = {"Curator", "kazoo"}
LABELS = {"session": "`session` get", "linearizable": "linearizable get", "set": "set", "lock": "lock and release"}


class Workload(NamedTuple):
    call: str
    concurrency: int

    def __str__(self) -> str:
        return f"{LABELS[self.call]}, {self.concurrency} in flight"


WORKLOADS = [
    *(Workload(call, concurrency) for call in ("session", "linearizable", "set") for concurrency in (1, 16)),
    Workload("set", 128),
    Workload("lock", 1),
]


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

    def __init__(self, library: str, command: list[str], member: Member, cleanup: contextlib.ExitStack) -> None:
        self.library, self.member, cluster = library, member, member.cluster
        address = cluster.address("http" if cluster.system == "quorate" else "zookeeper", member.n)
        credentials = "" if cluster.options.plaintext else str(cluster.folder / "app")
        paths = [f"/{library}-{n}" for n in range(max(workload.concurrency for workload in WORKLOADS))]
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
        return compile_java("QuorateApplication", [], sorted((HOME / "clients/java/src/main/java").rglob("*.java")))
    if library == "Curator":
        # Without a configuration, Logback would write debug messages to standard output.
        jars = [jar for jar in zookeeper_classpath(CURATOR_VERSION).split(":") if "logback" not in Path(jar).name]
        return compile_java("CuratorApplication", jars, [])
    if library == "Python":
        dependencies = subprocess.check_output([HOME / "tools/lib/python-dependencies", sys.executable], text=True)
        return python_command("quorate", HOME / "clients/python/src", Path(dependencies.strip()))
    if library == "kazoo":
        packages = BUILD / f"kazoo-{KAZOO_VERSION}"
        if not packages.exists():
            pip = [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check"]
            subprocess.run([*pip, "--target", str(packages), f"kazoo=={KAZOO_VERSION}"], stdout=sys.stderr, check=True)
        return python_command("kazoo", packages)
    if not (shutil.which("node") and shutil.which("npm")):
        sys.exit("The JavaScript library requires Node.js and npm: install them, or pass --libraries java python.")
    subprocess.run([HOME / "tools/lib/install-javascript"], check=True)
    return ["node", str(SOURCES / "javascript/application.mjs")]


def compile_java(main_class: str, jars: list[str], library_sources: list[Path]) -> list[str]:
    classes, package = BUILD / main_class, SOURCES / "java/io/quorate/bench/libraries"
    shutil.rmtree(classes, ignore_errors=True)
    classpath = ":".join([str(classes), *jars])
    sources = [package / f"{main_class}.java", package / "WindowRunner.java", *library_sources]
    subprocess.run([JAVA + "c", "-proc:none", "-nowarn", "-d", classes, "-cp", classpath, *sources], check=True)
    # The JVM's own warnings go to standard output by default.
    options = ["-Xlog:disable", "-Xlog:all=warning:stderr", "--enable-native-access=ALL-UNNAMED"]
    return [JAVA, *options, "-cp", classpath, f"io.quorate.bench.libraries.{main_class}"]


def python_command(library: str, *packages: Path) -> list[str]:
    path = os.pathsep.join(map(str, packages))
    return ["env", f"PYTHONPATH={path}", sys.executable, str(SOURCES / "python/application.py"), library]


def system_of(library: str) -> str:
    return "zookeeper" if library in ZOOKEEPER_LIBRARIES else "quorate"


def find_member(cluster: Cluster, role: str) -> Member:
    if len(cluster.members) == 1:
        return cluster.members[0]
    wait_for(lambda: any(member.role() == role for member in cluster.members), f"a {role}")
    return max(cluster.members, key=lambda member: member.role() == role)


def run_rounds(
    label: str, count: int, applications: list[Application], window_s: float
) -> dict[Workload, list[Round]]:
    """The applications swap their order in each round, so that neither always follows the other's load."""
    rounds: dict[Workload, list[Round]] = {workload: [] for workload in WORKLOADS}
    for n in range(count):
        order = applications[::-1] if n % 2 else applications
        for workload in WORKLOADS:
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
        f"{cluster}, {'plaintext' if options.plaintext else 'mTLS'}, {len(os.sched_getaffinity(0))} cores."
        f" ZooKeeper {ZOOKEEPER_VERSION}, Curator {CURATOR_VERSION}, kazoo {KAZOO_VERSION}.",
        f"Medians of {options.rounds} paired rounds of {options.window:g} s; memory is the maximum."
        " A ratio above 1 favours Quorate.",
        "On ZooKeeper, a `session` get is a plain get, and a linearizable one is a sync followed by a get.",
        *notes,
        sep="\n",
    )


def run(options: argparse.Namespace, cleanup: contextlib.ExitStack) -> None:
    pairs = [pair for language, pair in PAIRS.items() if language in options.libraries]
    commands = {library: build_application(library) for pair in pairs for library in pair}
    systems = sorted({system_of(library) for library in commands})
    clusters = {system: Cluster(system, options.members, options, cleanup) for system in systems}
    rows: list[str] = []
    notes: list[str] = []
    for pair in pairs:
        # The first pair warms up the clusters too.
        warm_up_s = options.warm_up if pair is pairs[0] else 0
        warm_up_rounds = max(1, math.ceil(warm_up_s / (len(WORKLOADS) * options.window)))
        with contextlib.ExitStack() as running:
            applications = [
                Application(name, commands[name], find_member(clusters[system_of(name)], options.role), running)
                for name in pair
            ]
            run_rounds("warm-up", warm_up_rounds, applications, options.window)
            rounds = run_rounds("round", options.rounds, applications, options.window)
        pair_rows = [table_row(workload, rounds[workload]) for workload in WORKLOADS]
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
    parser.add_argument("--libraries", nargs="+", choices=PAIRS, default=list(PAIRS), help="default: all")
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
