"""Every example of README.md."""

from __future__ import annotations

import doctest
import unittest

import quorate
from members import MEMBERS
from readme import README

WRITTEN = "/shop /flags /report /report-text /reporters /mail /sent /visits /servers /nightly".split()


class ReadmeTest(unittest.TestCase):
    def test_each_example_produces_its_documented_output(self) -> None:
        if not MEMBERS:
            self.skipTest("needs a member: ./check http://localhost:8080")
        self.clear()
        self.addCleanup(self.clear)
        text = README.read_text("utf-8").replace("```", "")
        text = text.replace('"http://localhost:8080"', repr(MEMBERS)[1:-1])
        examples = doctest.DocTestParser().get_doctest(text, {}, README.name, str(README), 0)
        report: list[str] = []

        result = doctest.DocTestRunner(verbose=False).run(examples, out=report.append)

        self.assertGreater(result.attempted, 20)
        self.assertEqual(result.failed, 0, "".join(report))

    def clear(self) -> None:
        with quorate.connect(*MEMBERS) as client:
            for path in WRITTEN:
                if client.exists(path):
                    client.delete(path, recursive=True)


if __name__ == "__main__":
    unittest.main()
