"""``list`` and ``get_all``."""

from __future__ import annotations

import unittest
from typing import Optional

import quorate
from fake import FakeMember, Reply, document, problem
from members import WithMembers


def page(name: str, **fields: str) -> Reply:
    return document(200, children=[{"name": name, "data": name, "version": 0}], **fields)


class ListingFailuresTest(unittest.TestCase):
    def test_listing_restarts_when_its_snapshot_is_gone(self) -> None:
        replies = [page("old", next="1"), problem(410, "GONE"), page("a", next="2"), page("b")]
        with FakeMember(lambda _: replies.pop(0)) as member, quorate.connect(member.address) as client:
            listed = client.list("/")

        self.assertEqual(listed, {"a": ("/a", b"a", 0), "b": ("/b", b"b", 0)})
        self.assertEqual([each.target.partition("page=")[2] for each in member.requests], ["", "1", "", "2"])

    def test_endless_listing_ends_at_the_timeout(self) -> None:
        with FakeMember(lambda _: page("a", next="1")) as member, quorate.connect(member.address) as client:
            self.assertRaises(quorate.UnavailableError, client.list, "/", timeout=0.2)

    def test_get_all_is_a_read_at_the_clients_level(self) -> None:
        replies: list[Optional[Reply]] = [None, Reply(200, b"<html>")]
        with FakeMember(lambda _: replies.pop(0)) as member, quorate.connect(member.address, reads="session") as client:
            with self.assertRaises(quorate.QuorateError) as raised:
                client.get_all(["/a"])

        self.assertEqual((raised.exception.code, raised.exception.outcome), ("BADRESPONSE", "not-applied"))
        self.assertEqual(member.requests[0].target, "/get?consistency=session")
        self.assertIn("Quorate-Min-Zxid", member.requests[0].headers)
        self.assertNotIn("Idempotency-Key", member.requests[0].headers)

    def test_get_all_rejects_a_single_path(self) -> None:
        with quorate.connect() as client:
            self.assertRaisesRegex(TypeError, "collection of paths", client.get_all, "/a")


class ListingsTest(WithMembers):
    def test_list_and_get_all_return_what_get_does(self) -> None:
        self.client.set(f"{self.path}/binary", b"\xff\x00")
        self.client.create(f"{self.path}/empty")
        self.client.set(f"{self.path}/é +%", "[]", content_type="application/json")
        znodes = [self.client.get(f"{self.path}/{name}") for name in self.client.children(self.path)]

        listed = self.client.list(self.path)
        found = self.client.get_all([f"{self.path}/absent", *(znode.path for znode in znodes)])

        self.assertEqual((list(listed), list(found)), (["binary", "empty", "é +%"], [znode.path for znode in znodes]))
        for result in (listed, found):
            self.assertEqual(list(result.values()), znodes)
            self.assertEqual([each.content_type for each in result.values()], [each.content_type for each in znodes])
        self.assertEqual(self.client.get_all([]), {})

    def test_list_reads_every_page(self) -> None:
        for name in "abc":
            self.client.set(f"{self.path}/{name}", name * 600_000)

        self.assertEqual([znode.text[0] for znode in self.client.list(self.path).values()], list("abc"))

    def test_list_fails_for_an_absent_folder_and_names_an_unreadable_child(self) -> None:
        self.assertRaises(quorate.NoNodeError, self.client.list, self.path)
        self.client.create(f"{self.path}/hidden", acl=[quorate.AclEntry("world", "anyone", ["write", "admin"])])

        self.assertRaisesRegex(quorate.NotAllowedError, f"{self.path}/hidden", self.client.list, self.path)
