"""Sequenced idempotency keys. See clients/RULES.md."""

from __future__ import annotations

import os
import unittest
from unittest import mock

import quorate
from fake import FakeMember, problem
from quorate import _keys
from quorate._members import Call
from quorate._messages import Request
from quorate._runtime import run
from test_failures import WRITTEN, in_sequence

STALE = problem(409, "KEYSTALE", "unknown")


def sent_keys(member: FakeMember) -> list[list[str]]:
    return [request.headers["Idempotency-Key"].split(".") for request in member.requests]


class KeysTest(unittest.TestCase):
    def test_key_lists_the_writes_in_flight(self) -> None:
        keys = _keys.Keys()
        for key in [keys.take() for _ in range(15)]:
            keys.finish(key)
        taken = [keys.take() for _ in range(10)]
        for key in taken:
            if key.number not in (0x16, 0x19):
                keys.finish(key)

        self.assertRegex(keys.take().text, r"^qseq1\.[0-9a-f]{24}\.1a\.1-4\.[0-9a-f]{16}$")

    def test_write_uses_the_oldest_client_id_with_capacity(self) -> None:
        keys = _keys.Keys()
        taken = [keys.take() for _ in range(33)]
        self.assertEqual([key.number for key in taken], [*range(1, 17), *range(1, 17), 1])

        keys.finish(taken[3])
        keys.finish(taken[20])

        self.assertEqual([keys.take().client for _ in range(3)], [taken[0].client, taken[16].client, taken[32].client])

    def test_client_id_is_retired_at_the_digit_limits(self) -> None:
        for limit, value in (("MAX_NUMBER", 3), ("MAX_DISTANCE", 2)):
            with self.subTest(limit), mock.patch.object(_keys, limit, value):
                keys = _keys.Keys()

                self.assertEqual([keys.take().number for _ in range(4)], [1, 2, 3, 1])

    def test_forked_child_has_its_own_client_id(self) -> None:
        keys = _keys.Keys()
        parent = keys.take()

        with mock.patch.object(os, "getpid", lambda: -1):
            self.assertNotEqual(keys.take().client.text, parent.client.text)

    def test_attempts_share_a_key_and_a_failed_call_finishes_it(self) -> None:
        replies = in_sequence(None, problem(412, "BADVERSION"), WRITTEN)
        with FakeMember(replies) as member, quorate.connect(member.address) as client:
            self.assertRaises(quorate.QuorateError, client.set, "/a", "x")
            client.set("/a", "x")

        first, retry, second = sent_keys(member)
        self.assertEqual(first, retry)
        self.assertEqual((first[2:4], second[1:4]), (["1", ""], [first[1], "2", ""]))

    def test_stale_key_of_the_only_attempt_is_replaced(self) -> None:
        with FakeMember(in_sequence(STALE, WRITTEN)) as member, quorate.connect(member.address) as client:
            client.set("/a", "x")
            client.set("/a", "x")

        stale, resent, following = sent_keys(member)
        self.assertNotEqual(stale[1], resent[1])
        self.assertEqual(following[1:4], [resent[1], "2", ""])

    def test_stale_key_is_replaced_after_an_attempt_that_was_not_applied(self) -> None:
        with FakeMember(in_sequence(problem(503, "CONNECTIONLOSS", "not-applied"), STALE, WRITTEN)) as member:
            with quorate.connect(member.address) as client:
                client.set("/a", "x")

        first, stale, resent = sent_keys(member)
        self.assertEqual(first, stale)
        self.assertNotEqual(stale[1], resent[1])

    def test_stale_key_is_replaced_only_once(self) -> None:
        with FakeMember(in_sequence(STALE, STALE, WRITTEN)) as member, quorate.connect(member.address) as client:
            self.assertRaises(quorate.UnknownOutcomeError, client.set, "/a", "x")

        self.assertEqual(len(member.requests), 2)

    def test_stale_key_of_a_retry_has_an_unknown_outcome(self) -> None:
        with FakeMember(in_sequence(None, STALE, WRITTEN)) as member, quorate.connect(member.address) as client:
            with self.assertRaises(quorate.UnknownOutcomeError) as raised:
                client.set("/a", "x")
            client.set("/a", "x")

        self.assertIs(raised.exception.code, quorate.ErrorCode.KEYSTALE)
        stale, _, following = sent_keys(member)
        self.assertNotEqual(stale[1], following[1])

    def test_key_of_the_caller_is_sent_unchanged(self) -> None:
        with FakeMember(in_sequence(STALE)) as member, quorate.connect(member.address) as client:
            with self.assertRaises(quorate.UnknownOutcomeError):
                client.request("POST", "/txn", headers={"Idempotency-Key": "mine"})

        self.assertEqual(sent_keys(member), [["mine"]])

    def test_call_reports_whether_its_only_request_was_answered(self) -> None:
        for replies, is_single_attempt, expected in (
            ([WRITTEN], False, (True, 1)),
            ([problem(409, "LOCKED")], False, (True, 1)),
            ([None, WRITTEN], False, (False, 2)),
            ([None, WRITTEN], True, (False, 1)),
            ([problem(503, "CONNECTIONLOSS", "unknown"), WRITTEN], True, (False, 1)),
        ):
            with self.subTest(replies), FakeMember(in_sequence(*replies)) as member:
                with quorate.connect(member.address) as client:
                    call = Call(client._members, Request("POST", "/locks"), is_single_attempt=is_single_attempt)
                    try:
                        run(call.send())
                    except quorate.QuorateError:
                        pass

                self.assertEqual((call.was_answered_at_once, len(member.requests)), expected)
