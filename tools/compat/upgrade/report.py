"""Prints the differences from the release, and decides with the deliberate breaks whether they fail the gate."""

import os
import re
from collections import defaultdict
from collections.abc import Collection
from dataclasses import dataclass

from breaks import PHASES, Difference, Exemption
from uncovered import operation

MAX_EXAMPLES = 3


@dataclass(frozen=True)
class Verdict:
    excepted: dict[Exemption, list[Difference]]
    unexpected: list[Difference]
    unused: list[Exemption]

    @property
    def passes(self) -> bool:
        return not self.unexpected and not self.unused


def evaluate(found: list[Difference], exemptions: list[Exemption], complete_parts: Collection[str]) -> Verdict:
    """An exemption must match a difference if all cases of its part have run."""
    excepted = {exemption: covered for exemption in exemptions if (covered := list(filter(exemption.covers, found)))}
    unexpected = [difference for difference in found if not any(e.covers(difference) for e in exemptions)]
    unused = [exemption for exemption in exemptions if exemption not in excepted and exemption.part in complete_parts]
    return Verdict(excepted, unexpected, unused)


def show(verdict: Verdict) -> None:
    for exemption, covered in verdict.excepted.items():
        show_examples(f"deliberate break: {exemption.changelog}", covered)
    groups: dict[tuple[str, str, str], list[Difference]] = defaultdict(list)
    for difference in verdict.unexpected:
        groups[difference.part, operation(difference.case), difference.text].append(difference)
    for group in groups.values():
        show_examples("BREAK", group)
        print(f"    {entry(group)},")
    if groups:
        print("Fix each BREAK. If it is deliberate, describe it in CHANGELOG.md, and add its { … } to exceptions.toml")
    for exemption in verdict.unused:
        print(f"UNUSED exception; remove it from exceptions.toml: {exemption}")


def show_examples(heading: str, group: list[Difference]) -> None:
    examples = (f"{d.phase or d.part}: {d.case} => {d.text}" for d in group[:MAX_EXAMPLES])
    print(f"{heading} ({len(group)} times)", *examples, sep="\n    ")


def entry(group: list[Difference]) -> str:
    """Returns the entry of exceptions.toml that covers these differences, which have one part and one text."""
    cases, phases = sorted({d.case for d in group}), {d.phase for d in group}
    case = escape(os.path.commonprefix(cases)) + ("$" if len(cases) == 1 else "")
    phase = f' phase = "{group[0].phase}",' if phases < set(PHASES) else ""
    return f"{{ part = \"{group[0].part}\",{phase} case = '^{case}', difference = '^{escape(group[0].text)}$' }}"


def escape(text: str) -> str:
    """Returns a regular expression that fits into a literal string of TOML. Unlike re.escape, it leaves spaces."""
    return re.sub(r"[][\\.^$*+?(){}|]", r"\\\g<0>", text).replace("'", r"\x27").replace("\n", r"\n")
