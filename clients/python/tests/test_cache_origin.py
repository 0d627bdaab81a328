"""A cache whose stream resumes on another cluster, or with other read access."""

from __future__ import annotations

import unittest

import quorate
from fake import FakeMember, Received, Reply
from members import eventually
from test_watches import bookmark, event


class CacheOriginTest(unittest.TestCase):
    def check_reload(self, header: str) -> None:
        origins = ["first"]

        def respond(request: Received) -> Reply:
            name = origins[-1]
            snapshot = b"" if "since=" in request.target else event("created", "/t/" + name, "0x5.1", initial=True)
            return Reply(200, [b": 0x5\n\n", snapshot, bookmark("0x5")], ((header, name),))

        with FakeMember(respond) as member, quorate.connect(member.address) as client, client.cache("/t") as cache:
            origins.append("second")

            self.assertTrue(eventually(lambda: list(cache.all()) == ["/t/second"]))

    def test_other_cluster_reloads_the_cache(self) -> None:
        self.check_reload("Quorate-Cluster")

    def test_other_read_access_reloads_the_cache(self) -> None:
        self.check_reload("Quorate-Access")
