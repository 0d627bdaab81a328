"""Runs the same programs against the release, and against this build before and after it finalizes the upgrade.

Usage: differential.py RELEASE_DIRECTORY JAR OUTPUT_DIRECTORY PART...
"""

import json
import multiprocessing
import os
import shutil
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Any

import breaks
import cli_commands
import closed_cluster
import generated_clients
import http_requests
import japicmp
import metrics
import planted_changes
import rare_responses
import report
import spring_example
import uncovered
from breaks import Difference
from comparison import differences
from member import REPOSITORY, running

# The parts that share an open member, in their order.
OPEN_PARTS = {"cli": cli_commands.record, "generated": generated_clients.record, "requests": http_requests.record}
NEW_PHASES = os.environ.get("UPGRADE_PHASES", "").split() or list(breaks.PHASES)
PHASES = ("release", *NEW_PHASES)

# The results of one phase, by part and case.
Results = dict[str, dict[str, Any]]


def run_timed(name: str, part: Callable[..., Any], *arguments: Any) -> Any:
    """Prints the time of a part. Its CPU time includes the child processes that have exited."""
    started, cpu_s = time.monotonic(), sum(os.times()[:4])
    result = part(*arguments)
    print(f"{name}: elapsed={time.monotonic() - started:.0f}s, cpu={sum(os.times()[:4]) - cpu_s:.0f}s", flush=True)
    return result


def main(release: Path, jar: Path, output: Path, parts: list[str]) -> bool:
    results: dict[str, Results] = {phase: {} for phase in PHASES}
    closed = spring = None
    # A forked process would take the same ports as its parent.
    with ProcessPoolExecutor(len(PHASES) + 2, multiprocessing.get_context("spawn")) as pool:
        if "closed" in parts:
            closed = pool.submit(run_timed, "closed", closed_cluster.record, release, jar, output / "closed")
        if "spring" in parts:
            spring = pool.submit(run_timed, "spring", spring_example.check, release, jar, output / "spring")
        if OPEN_PARTS.keys() & parts:
            level = run_timed("preparation", prepare, release, output, parts)
            runs = {p: pool.submit(run_timed, p, record, release, jar, output / p, parts, level) for p in PHASES}
            results = {phase: run.result() for phase, run in runs.items()}
    if closed:
        for phase in PHASES:
            results[phase]["closed"] = closed.result()[phase]
    (output / "results.json").write_text(json.dumps(results))
    passed = evaluate(release, results, output, parts)
    if spring:
        spring.result()
    return passed


def prepare(release: Path, output: Path, parts: list[str]) -> int:
    """Returns the release's format level."""
    if "generated" in parts:
        generated_clients.prepare(release, output / "generator")
    with running(release / "quorate.jar", output / "release") as old:
        old.require("PUT", "/znodes/written-by-release", "1")
        level = old.level()
        cli_commands.prepare(release, old)
    for phase in NEW_PHASES:  # all members start from the same files
        shutil.copytree(output / "release", output / phase)
    return level


def record(release: Path, jar: Path, data: Path, parts: list[str], level: int) -> Results:
    """Runs the phase after which `data` is named."""
    results: Results = {}
    with running(release / "quorate.jar" if data.name == "release" else jar, data) as member:
        member.require("GET", "/znodes/written-by-release")
        if data.name == "finalized":
            member.require_level(level)
            level = member.finalize()
        print(f"{data.name}: formatLevel={level}", flush=True)
        for name, part in OPEN_PARTS.items():
            if name in parts:
                member.connection.close()  # the member may have closed it as idle
                results[name] = run_timed(f"{data.name} {name}", part, release, member)
        if "requests" in parts:
            results["requests"] |= rare_responses.record(member)
            results["requests"]["open metrics"] = metrics.record(member)
        member.require_level(level)
        if "requests" in parts:
            results["requests"] |= http_requests.record(release, member, finalizing=True)
    shutil.rmtree(data)
    return results


def evaluate(release: Path, results: dict[str, Results], output: Path, parts: list[str]) -> bool:
    complete_parts = set(parts) - {"requests"} if os.environ.get("UPGRADE_ROUTES") else set(parts)
    old = {case: result for cases in results["release"].values() for case, result in cases.items()}
    found = [*compare(results), *(japicmp.exclusions(REPOSITORY) if "japicmp" in parts else ())]
    details = output / "differences.tsv"
    details.write_text("".join(f"{d.part}\t{d.phase}\t{d.case}\t{d.text}\n" for d in found))
    checks = [
        uncovered.passes(old, cli_commands.documented(release) if "cli" in parts else set()),
        planted_changes.check_comparison(old, "requests" in complete_parts),
        planted_changes.check_exceptions(),
    ]
    exemptions = [exemption for exemption in breaks.load() if exemption.phase in ("", *NEW_PHASES)]
    verdict = report.evaluate(found, exemptions, complete_parts)
    report.show(verdict)
    print(f"cases={len(old)}, differences={len(found)}, unexpected={len(verdict.unexpected)}, details={details}")
    return verdict.passes and all(checks)


def compare(results: dict[str, Results]) -> Iterator[Difference]:
    for part, cases in results["release"].items():
        for case, old in cases.items():
            for phase in NEW_PHASES:
                for text in dict.fromkeys(differences(case, old, results[phase][part][case])):
                    yield Difference(part, phase, case, text)


if __name__ == "__main__":
    sys.exit(0 if main(Path(sys.argv[1]), Path(sys.argv[2]), Path(sys.argv[3]), sys.argv[4:]) else 1)
