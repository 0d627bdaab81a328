"""Failover and write retries."""

from __future__ import annotations

import unittest

import quorate
from fake import FakeMember, PausedClock, Reply, document, problem

WRITTEN = Reply(200, b"{}", (("Quorate-Version", "3"),))


class MembersTest(unittest.TestCase):
    def test_write_with_a_lost_response_fails_over_with_the_same_idempotency_key(self) -> None:
        with FakeMember(lambda request: None) as broken, FakeMember(lambda request: WRITTEN) as healthy:
            version = quorate.connect(broken.address, healthy.address).set("/a", "x")

            self.assertEqual(version, 3)
            keys = {request.headers["Idempotency-Key"] for request in broken.requests + healthy.requests}
            self.assertEqual((len(broken.requests), len(healthy.requests), len(keys)), (1, 1, 1))

    def test_comma_separated_addresses_with_whitespace_are_parsed(self) -> None:
        client = quorate.connect(" http://a:8080/, https://b,\nc:8080\n")

        self.assertEqual(client._members.addresses, ["http://a:8080", "https://b", "http://c:8080"])
        with self.assertRaises(ValueError) as raised:
            quorate.connect("ftp://ann:secret@a")
        self.assertNotIn("secret", str(raised.exception))

    def test_credentials_are_stripped_of_newlines_and_never_appear_in_errors(self) -> None:
        with FakeMember(lambda request: WRITTEN) as member:
            quorate.connect(member.address, auth="abc\r\n").set("/a", "x")
            quorate.connect(member.address, auth=("ann", "secret\n")).set("/a", "x")
            quorate.connect(member.address.replace("//", "//ann:secret@")).set("/a", "x")

            sent = [request.headers["Authorization"] for request in member.requests]
            self.assertEqual(sent, ["Bearer abc", "Basic YW5uOnNlY3JldA==", "Basic YW5uOnNlY3JldA=="])
            with self.assertRaises(ValueError) as raised:
                quorate.connect(member.address, auth="abc def")
            self.assertNotIn("abc", str(raised.exception))

    def test_invalid_data_type_is_named_in_the_error(self) -> None:
        client = quorate.connect("http://a:8080")
        for write in (client.queue("/a").put, lambda data: client.set("/a", data)):
            with self.assertRaisesRegex(TypeError, "not dict"):
                write({"to": "ann"})  # type: ignore[arg-type]

    def test_each_write_has_its_own_idempotency_key(self) -> None:
        with FakeMember(lambda request: WRITTEN) as member:
            client = quorate.connect(member.address)
            client.set("/a", "x")
            client.set("/a", "x")

            self.assertNotEqual(*(request.headers["Idempotency-Key"] for request in member.requests))

    def test_not_applied_is_distinguished_from_unknown_outcome(self) -> None:
        not_applied = problem(503, "CONNECTIONLOSS")
        timed_out = problem(504, "OPERATIONTIMEOUT", "unknown")
        clock = PausedClock()
        for replies, expected in (
            ([not_applied], quorate.UnavailableError),
            ([timed_out], quorate.UnknownOutcomeError),
            ([None], quorate.UnknownOutcomeError),
            ([timed_out, not_applied], quorate.UnknownOutcomeError),
            ([Reply(502, b"<html>")], quorate.UnknownOutcomeError),
        ):
            with self.subTest(replies=replies):
                following = list(replies)

                def handler(request: object, rest: list = following) -> object:  # type: ignore[type-arg]
                    clock.elapsed += 31  # the timeout allows 2 attempts
                    return rest.pop(0) if len(rest) > 1 else rest[0]

                with clock, FakeMember(handler) as member:  # type: ignore[arg-type]
                    client = quorate.connect(member.address, timeout=60)
                    with self.assertRaises(expected):
                        client.set("/a", "x")

    def test_read_without_a_response_is_unavailable(self) -> None:
        with FakeMember(lambda request: None) as member:
            with self.assertRaises(quorate.UnavailableError):
                quorate.connect(member.address, timeout=0.1).get("/a")

    def test_write_to_an_unreachable_member_is_not_applied(self) -> None:
        with FakeMember(lambda request: None) as member:
            gone = member.address
        with self.assertRaises(quorate.UnavailableError):
            quorate.connect(gone, timeout=0.1).set("/a", "x")

    def test_rejection_is_raised_without_failover(self) -> None:
        rejection = problem(412, "BADVERSION")
        with FakeMember(lambda request: rejection) as first, FakeMember(lambda request: WRITTEN) as second:
            with self.assertRaises(quorate.BadVersionError) as raised:
                quorate.connect(first.address, second.address).set("/a", "x", version=1)

            self.assertEqual((raised.exception.code, raised.exception.status), ("BADVERSION", 412))
            self.assertEqual(second.requests, [])

    def test_member_that_responded_last_is_tried_first(self) -> None:
        with FakeMember(lambda request: problem(503, "CONNECTIONLOSS")) as isolated:
            with FakeMember(lambda request: document(200, value=1)) as healthy:
                counter = quorate.connect(isolated.address, healthy.address).counter("/n")
                counter.get()
                counter.get()

                self.assertEqual((len(isolated.requests), len(healthy.requests)), (1, 2))

    def test_invalid_address_is_rejected(self) -> None:
        for wrong in ("ftp://a", "http://", "http://a:8080/?x=1", "http://a:port"):
            with self.subTest(wrong), self.assertRaises(ValueError):
                quorate.connect(wrong)


if __name__ == "__main__":
    unittest.main()
