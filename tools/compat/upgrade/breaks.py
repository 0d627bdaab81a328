"""Reads the deliberate breaks of exceptions.toml. As a program, it prints those of the part "libraries" as JSON."""

import json
import re
import sys
import tomllib
from dataclasses import asdict, dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
PARTS = ("requests", "cli", "generated", "closed", "libraries", "japicmp")
PHASES = ("unfinalized", "finalized")


@dataclass(frozen=True)
class Difference:
    """One way in which this build differs from the release."""

    part: str
    phase: str
    case: str
    text: str


@dataclass(frozen=True)
class Exemption:
    """An entry of a break's "differences". exceptions.toml describes the fields."""

    changelog: str
    part: str
    case: str
    difference: str
    phase: str = ""

    def __post_init__(self) -> None:
        if self.part not in PARTS or self.phase not in ("", *PHASES):
            raise ValueError(f"the part must be one of {PARTS}, and the phase one of {PHASES}: {self}")
        for pattern in (self.case, self.difference):
            re.compile(pattern)

    def covers(self, found: Difference) -> bool:
        return bool(
            self.part == found.part
            and self.phase in ("", found.phase)
            and re.search(self.case, found.case)
            and re.search(self.difference, found.text)
        )


def load() -> list[Exemption]:
    """Exits if the file is invalid."""
    try:
        return parse((HERE / "exceptions.toml").read_text(), (HERE.parents[2] / "CHANGELOG.md").read_text())
    except (ValueError, TypeError, KeyError, re.error) as error:
        sys.exit(f"{HERE}/exceptions.toml is invalid; its first lines show the format: {error}")


def parse(exceptions: str, changelog: str) -> list[Exemption]:
    """Only the changelog's first section counts, so that an earlier release's line excuses nothing."""
    section = re.split(r"^## .*", changelog, flags=re.MULTILINE)[1]
    lines = {line.strip() for line in section.splitlines() if line.strip() and not line.startswith("#")}
    exemptions = []
    for entry in tomllib.loads(exceptions).get("break", []):
        quote = entry["changelog"].strip()
        if quote not in lines:
            raise ValueError(f"the first section of CHANGELOG.md does not have this whole line: {quote}")
        exemptions += [Exemption(quote, **difference) for difference in entry["differences"]]
    return exemptions


if __name__ == "__main__":
    json.dump([asdict(exemption) for exemption in load() if exemption.part == "libraries"], sys.stdout)
