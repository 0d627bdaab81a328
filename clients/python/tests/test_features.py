"""Metadata, caches, large transactions, locks and queues, against real members."""

from __future__ import annotations

import contextvars
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Callable

import quorate
from members import WAIT_SECONDS, WithMembers, eventually


class ZnodesTest(WithMembers):
    def test_acl_of_a_folder_needs_a_choice(self) -> None:
        self.client.set(self.path + "/a/b", "x")
        read_only = [quorate.AclEntry("world", "anyone", ["read", "delete", "admin"])]
        with self.assertRaisesRegex(quorate.QuorateError, "recursive"):
            self.client.set_acl(self.path + "/a", read_only)
        self.client.set_acl(self.path + "/a", read_only, recursive=False)
        self.client.set(self.path + "/a/b", "y")
        self.client.set_acl(self.path + "/a", read_only, recursive=True)
        self.assertEqual(self.client.acl(self.path + "/a/b"), read_only)

    def test_watch_with_a_snapshot_outlasts_a_denial(self) -> None:
        path = self.path + "/a"
        self.client.set(path, "x")
        with self.client.watch(path, snapshot=True) as watch:
            events = iter(watch)
            self.assertEqual(next(events).data, b"x")
            self.client.set_acl(path, [quorate.AclEntry("world", "anyone", ["admin"])])
            self.assertEqual(next(events).kind, "deleted")
            self.client.set_acl(path, [quorate.AclEntry("world", "anyone", ["read", "admin"])])
            self.assertEqual(next(events).data, b"x")

    def test_stat_and_acl(self) -> None:
        self.client.create(self.path + "/a", "blue", ephemeral=True)
        read_only = [quorate.AclEntry("world", "anyone", ["read", "admin"])]

        self.assertEqual(self.client.set_acl(self.path + "/a", read_only, version=0), 1)

        stat = self.client.stat(self.path + "/a")
        self.assertEqual((stat.version, stat.aversion, stat.data_length, stat.num_children), (0, 1, 4, 0))
        self.assertTrue(stat.ephemeral_owner)
        self.assertEqual(self.client.acl(self.path + "/a"), read_only)
        with self.assertRaises(quorate.NotAllowedError) as raised:
            self.client.set(self.path + "/a", "red")
        self.assertIs(raised.exception.code, quorate.ErrorCode.NOAUTH)
        self.assertEqual(f"{raised.exception.code} {raised.exception.outcome}", "NOAUTH not-applied")

    def test_transaction_of_500_operations(self) -> None:
        with self.client.transaction() as transaction:
            for number in range(500):
                transaction.create(f"{self.path}/{number}")

        self.assertEqual(self.client.stat(self.path).num_children, 500)

    def test_cache_is_complete_when_returned_and_follows_changes(self) -> None:
        self.client.set(self.path + "/a/b", "one")
        events: list[quorate.Event] = []

        with self.client.cache(self.path) as cache:
            self.assertEqual(list(cache), [self.path, self.path + "/a", self.path + "/a/b"])
            cache.on_change(events.append)
            self.client.set(self.path + "/c", "two")
            self.client.delete(self.path + "/a", recursive=True)

            self.assertTrue(eventually(lambda: len(events) == 3))
            self.assertEqual((len(cache), cache.children(self.path)), (2, ["c"]))
            self.assertEqual(cache.find(self.path + "/c"), self.client.get(self.path + "/c"))

    def test_slow_reader_of_a_watch_misses_nothing(self) -> None:
        self.client.create(self.path)
        with self.client.watch(self.path) as watch:
            with self.client.transaction() as transaction:
                for number in range(2500):
                    transaction.create(f"{self.path}/{number}")

            paths = {next(watch).path for _ in range(2500)}

        self.assertEqual(len(paths), 2500)

    def test_head_request_for_an_absent_znode(self) -> None:
        with self.assertRaises(quorate.NoNodeError):
            self.client.request("HEAD", "/znodes", query={"path": self.path})


class LocksTest(WithMembers):
    def free(self, hold: quorate.Hold) -> None:
        self.client.delete(f"{hold.path}/{self.client.children(hold.path)[0]}")
        self.assertTrue(hold.wait_lost(WAIT_SECONDS))

    def test_lost_leadership_is_acquired_again_without_a_release(self) -> None:
        leadership = self.client.lead(self.path, member="me", data="here", session=6)
        leadership.acquire()
        self.free(leadership)

        self.assertTrue(leadership.acquire(WAIT_SECONDS))

        self.assertEqual(self.client.leader(self.path), ("me", "here", leadership.fence))

    def test_lock_is_acquired_again_within_its_block(self) -> None:
        with self.client.lock(self.path + "/lock", session=6) as lock:
            self.free(lock)

            self.assertTrue(lock.acquire(WAIT_SECONDS))
            self.client.set(self.path + "/result", "x")

        self.assertEqual(self.client.children(lock.path), [])

    def test_write_after_a_forced_release_marks_the_lock_as_lost(self) -> None:
        def commit(path: str, data: str) -> None:
            with self.client.transaction() as transaction:
                transaction.create(path, data)

        writes: list[Callable[[str, str], object]] = [
            self.client.set,
            commit,
            lambda path, data: self.client.queue(path).put(data),
            lambda path, _: self.client.counter(path).add(),
        ]
        for write in writes:
            with self.client.lock(self.path + "/a lock", session=40) as lock:
                [lock_node] = self.client.children(lock.path)
                contextvars.Context().run(self.client.delete, f"{lock.path}/{lock_node}")  # outside the block

                with self.assertRaises(quorate.LostError):
                    write(self.path + "/result", "x")
                self.assertTrue(lock.lost)

    def test_lock_with_a_period_is_granted_once(self) -> None:
        with self.client.lock(self.path, every=3600):
            pass

        self.assertFalse(self.client.lock(self.path, every=3600).acquire())

    def test_close_cancels_all_waits_and_reports_held_locks_as_lost(self) -> None:
        waiter, lost = self.connect(), threading.Event()
        self.client.lock(self.path + "/lock").acquire()
        self.client.lead(self.path + "/group").acquire()
        held = waiter.lock(self.path + "/held")
        held.acquire()
        held.when_lost(lost.set)
        watch = waiter.watch(self.path + "/quiet")
        with ThreadPoolExecutor(7) as threads:
            calls = [waiter.lock(self.path + "/lock").acquire, waiter.lead(self.path + "/group").acquire, held.acquire]
            failing = [threads.submit(call) for call in calls]
            taking = threads.submit(lambda: waiter.queue(self.path + "/queue").take())
            working = threads.submit(waiter.queue(self.path + "/queue").work, print)
            watching, losing = threads.submit(watch.next), threads.submit(held.wait_lost)
            for name in ("/lock", "/group"):
                self.assertTrue(eventually(lambda: len(self.client.children(self.path + name)) == 2))

            waiter.close()

            errors = [each.exception(WAIT_SECONDS) for each in failing] + [taking.exception(WAIT_SECONDS)]
            self.assertEqual([getattr(error, "code", error) for error in errors], ["CLOSED"] * 4)
            self.assertEqual((working.result(), watching.result(), losing.result()), (None, None, True))
        self.assertTrue(lost.wait(WAIT_SECONDS))
        self.assertEqual([len(self.client.children(self.path + name)) for name in ("/lock", "/held")], [1, 0])


class QueuesTest(WithMembers):
    def test_failing_item_does_not_stop_the_queue(self) -> None:
        queue, stop = self.client.queue(self.path), threading.Event()
        queue.put("bad")
        queue.put("good")
        failed: list[str] = []

        def task(item: quorate.Item) -> None:
            if item.text == "bad" and item.attempt < 6:
                raise ValueError(item.text)
            stop.set()

        queue.work(task, stop=stop, on_error=lambda error, item: failed.append(str(error)))

        self.assertEqual(set(failed), {"bad"})
        self.assertEqual(queue.take().text, "bad")

    def test_close_leaves_a_taken_item_leased(self) -> None:
        worker = self.connect()
        worker.queue(self.path).put("x")
        item = worker.queue(self.path).take(lease=3600)

        worker.close()

        self.assertFalse(item.lost)
        self.assertEqual(self.client.queue(self.path).depth(), 0)
        with self.client.transaction() as passed_on:
            passed_on.done(item)

    def test_block_of_a_transaction_raises_if_a_condition_is_false(self) -> None:
        with self.assertRaises(quorate.ConditionFailedError) as raised, self.client.transaction() as block:
            block.if_exists(self.path + "/absent")
        explicit = self.client.transaction()
        explicit.if_exists(self.path + "/absent")

        self.assertEqual((raised.exception.code, raised.exception.outcome), ("CONFLICT", "not-applied"))
        self.assertIs(explicit.commit(), False)

    def test_transaction_applies_only_if_its_conditions_hold(self) -> None:
        self.client.set(self.path, "first")

        with self.client.transaction(check=False) as skipped:
            skipped.if_absent(self.path)
            skipped.create(self.path + "/owner", ephemeral=True)
        with self.client.transaction() as applied:
            applied.if_exists(self.path)
            applied.if_version(self.path, 0)
            applied.set(self.path, "second")

        self.assertEqual((skipped.succeeded, applied.succeeded), (False, True))
        self.assertEqual(self.client.children(self.path), [])
        self.assertEqual(self.client.get(self.path).text, "second")

    def test_item_whose_block_exits_before_the_commit_is_acknowledged(self) -> None:
        queue = self.client.queue(self.path)
        queue.put("x")

        with self.client.transaction() as result, queue.take(lease=3600) as item:
            result.done(item)

        self.assertIsNone(queue.take(0))

    def test_item_of_a_rejected_transaction_is_delivered_again(self) -> None:
        queue = self.client.queue(self.path)
        queue.put("x")

        with queue.take(lease=3600) as item, self.assertRaises(quorate.NoNodeError):
            with self.client.transaction() as result:
                result.set(self.path + "-absent", "x")
                result.done(item)

        self.assertIsNotNone(queue.take(WAIT_SECONDS))
