"""``on_call``."""

from __future__ import annotations

import asyncio
import contextvars
import importlib.util
import re
import threading
import unittest
from typing import Any, Callable, Optional

import quorate
from fake import FakeMember, Received, Reply, document, problem, session
from members import WAIT_SECONDS, eventually
from readme import README
from test_failures import WRITTEN


class Recorder:
    def __init__(self) -> None:
        self.attempts: list[quorate.Attempt] = []
        self.results: list[quorate.AttemptResult] = []

    def __call__(self, attempt: quorate.Attempt) -> Callable[[quorate.AttemptResult], None]:
        self.attempts.append(attempt)
        attempt.headers["X-Attempt"] = str(attempt.number)
        return self.results.append


class AttemptsTest(unittest.TestCase):
    def test_each_attempt_is_reported_with_its_result_and_without_credentials(self) -> None:
        replies: list[Optional[Reply]] = [None, problem(503, "CONNECTIONLOSS"), WRITTEN]
        recorder = Recorder()
        with FakeMember(lambda _: replies.pop(0)) as member:
            with quorate.connect(member.address.replace("//", "//ann:secret@")) as client:
                client.on_call(recorder)

                client.set("/a b", "value")

        expected = [("PUT", "znodes", "/a b", member.address, number) for number in (1, 2, 3)]
        self.assertEqual([attempt[:5] for attempt in recorder.attempts], expected)
        self.assertEqual([request.headers["X-Attempt"] for request in member.requests], ["1", "2", "3"])
        self.assertEqual(
            [(result.status, type(result.error)) for result in recorder.results],
            [(None, quorate.UnknownOutcomeError), (503, quorate.UnavailableError), (WRITTEN.status, type(None))],
        )

    def test_removed_listener_is_not_called(self) -> None:
        recorder = Recorder()
        with FakeMember(lambda _: WRITTEN) as member, quorate.connect(member.address) as client:
            client.on_call(recorder)()

            client.set("/a", "x")

        self.assertEqual(recorder.attempts, [])

    def test_write_of_an_ephemeral_sees_the_callers_context_and_a_heartbeat_does_not(self) -> None:
        def respond(request: Received) -> Reply:
            if request.method != "POST":
                return Reply(204)
            return session(600) if request.target == "/sessions" else document(201, path="/me")

        span = contextvars.ContextVar("span", default="none")
        seen: list[tuple[str, str, str]] = []
        with FakeMember(respond) as member, quorate.connect(member.address) as client:
            client.on_call(lambda attempt: seen.append((attempt.method, attempt.route, span.get())))
            span.set("caller")

            client.create("/me", ephemeral=True)

            self.assertIn(("POST", "znodes", "caller"), seen)
            self.assertTrue(eventually(lambda: ("PUT", "sessions", "none") in seen))

    def test_cancelled_attempt_ends_once(self) -> None:
        recorder, arrived, ended = Recorder(), threading.Event(), threading.Event()
        self.addCleanup(ended.set)

        def hang(request: Received) -> None:
            arrived.set()
            ended.wait(WAIT_SECONDS)

        async def cancel_get() -> None:
            async with await quorate.connect_async(member.address) as client:
                client.on_call(recorder)
                get = asyncio.ensure_future(client.get("/a"))
                await asyncio.to_thread(arrived.wait, WAIT_SECONDS)
                get.cancel()
                await asyncio.wait([get])

        with FakeMember(hang) as member:
            asyncio.run(cancel_get())

        results = [(result.status, type(result.error)) for result in recorder.results]
        self.assertEqual(results, [(None, asyncio.CancelledError)])

    def test_reserved_or_invalid_header_is_logged_and_not_sent(self) -> None:
        headers: list[tuple[str, Any]] = [
            ("authorization", "bad"),
            ("Quorate-Holding", "bad"),
            ("If-Match", "bad"),
            ("a b", "bad"),
            ("X-Line", "bad\r\nX-Other: 1"),
            ("X-Number", 1),
        ]
        with FakeMember(lambda _: WRITTEN) as member, quorate.connect(member.address) as client:
            for header in headers:
                with self.subTest(header), self.assertLogs("quorate", "ERROR"):
                    remove = client.on_call(lambda attempt: attempt.headers.update([header]))
                    client.set("/a", "x")
                    remove()

                    self.assertNotIn(header[0], member.requests[-1].headers)

    def test_failing_listener_and_callback_affect_neither_the_call_nor_other_listeners(self) -> None:
        def fail(_: object) -> None:
            raise ValueError("this listener fails")

        recorder = Recorder()
        with FakeMember(lambda _: WRITTEN) as member, quorate.connect(member.address) as client:
            client.on_call(fail)
            client.on_call(recorder)
            client.on_call(lambda _: fail)

            with self.assertLogs("quorate", "ERROR") as logs:
                client.set("/a", "x")

        self.assertEqual((len(logs.records), len(recorder.results)), (2, 1))

    def test_coroutine_listener_is_rejected(self) -> None:
        async def listener(attempt: quorate.Attempt) -> None:
            pass

        with quorate.connect() as client, self.assertRaisesRegex(TypeError, "plain function"):
            client.on_call(listener)  # type: ignore[arg-type]

    def test_opentelemetry_example_continues_the_callers_trace(self) -> None:
        if importlib.util.find_spec("opentelemetry") is None:
            self.skipTest("requires opentelemetry-sdk")
        from opentelemetry import trace
        from opentelemetry.sdk.trace import TracerProvider
        from opentelemetry.sdk.trace.export import SimpleSpanProcessor
        from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

        exporter, provider = InMemorySpanExporter(), TracerProvider()
        provider.add_span_processor(SimpleSpanProcessor(exporter))
        trace.set_tracer_provider(provider)
        blocks = re.findall(r"```python\n(.*?)```", README.read_text("utf-8"), re.DOTALL)
        with FakeMember(lambda _: WRITTEN) as member, quorate.connect(member.address) as client:
            exec(next(block for block in blocks if "opentelemetry" in block), {"quorate": quorate, "q": client})

            with trace.get_tracer("test").start_as_current_span("caller") as caller:
                client.set("/a", "x")

        attempt, parent = exporter.get_finished_spans()[0], caller.get_span_context()
        self.assertEqual((attempt.name, attempt.parent), ("PUT znodes", parent))
        traceparent = member.requests[0].headers["traceparent"]
        self.assertIn(f"{parent.trace_id:032x}-{attempt.context.span_id:016x}", traceparent)
