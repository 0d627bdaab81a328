"""Reports each exclusion from japicmp's comparison as a difference, so that it needs a line of the changelog too."""

from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

from breaks import Difference

EXCLUSIONS = ".//{*}plugin[{*}artifactId='japicmp-maven-plugin']//{*}exclude"


def exclusions(repository: Path) -> Iterator[Difference]:
    for pom in (repository / "pom.xml", *sorted(repository.glob("clients/*/pom.xml"))):
        yield from exclusions_of(pom.read_text())


def exclusions_of(pom: str) -> Iterator[Difference]:
    for element in ElementTree.fromstring(pom).iterfind(EXCLUSIONS):
        yield Difference("japicmp", "", (element.text or "").strip(), "excluded")
