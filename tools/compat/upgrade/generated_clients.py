"""Runs a release's programs on the clients that openapi-generator makes from its description with default settings."""

import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

from member import ENVIRONMENT, JAVA, TIMEOUT_S, Member, running

PROGRAMS = "tools/compat/openapi"
CLIENTS = "target/compat-openapi"
COMMANDS = {
    "java": [*JAVA, "-cp", "java/lib/*:java/classes", "Check"],
    "python": ["env", "PYTHONPATH=python", "venv/bin/python", f"../../{PROGRAMS}/check.py"],
    "typescript": ["node", "typescript-fetch/out/check.js"],
}


def prepare(release: Path, data: Path) -> None:
    """Generates the clients once, with the release's own script, which also tests them against a temporary member."""
    marker = release / CLIENTS / "complete"
    if marker.exists():
        return
    with running(release / "quorate.jar", data) as member:
        subprocess.run(
            [release / PROGRAMS / "run", *COMMANDS],
            env=ENVIRONMENT | {"QUORATE_ZOOKEEPER": "unused", "QUORATE_HTTP": member.url},
            cwd=release,
            check=True,
        )
    shutil.rmtree(data)
    marker.touch()


def record(release: Path, member: Member) -> dict[str, Any]:
    results = {}
    for language, command in COMMANDS.items():
        done = subprocess.run(
            [*command, member.url], cwd=release / CLIENTS, capture_output=True, text=True, timeout=TIMEOUT_S
        )
        error = re.sub(r"\s+", " ", done.stderr) if done.returncode else ""
        results[f"generated {language} client"] = {"status": done.returncode, "error": error}
    member.connection.close()  # the member may have closed it as idle
    member.close_sessions()
    for language in COMMANDS:
        member.send("DELETE", f"/znodes/{language}?recursive=true")
    return results
