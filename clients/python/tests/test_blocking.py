"""Blocking calls over plain HTTP: deadlines, signal handlers and forks."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import os
import signal
import socket
import subprocess
import sys
import threading
import time
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Optional
from unittest import mock

import quorate
from fake import FakeMember, Received, Reply, document, problem, session
from members import WAIT_SECONDS
from quorate import _runtime
from test_failures import WRITTEN, in_sequence

OK = b"HTTP/1.1 200 OK\r\nQuorate-Version: 3\r\nContent-Length: 2\r\n\r\nok"

# Exceeds the socket buffers.
LARGE = bytes(32 << 20)


def failure(call: Callable[[], object]) -> Optional[tuple[str, str]]:
    try:
        call()
    except quorate.QuorateError as e:
        return e.code, e.outcome
    return None


class BlockingTest(unittest.TestCase):
    def setUp(self) -> None:
        self.cleanups = contextlib.ExitStack()
        self.addCleanup(self.cleanups.close)
        self.threads = self.cleanups.enter_context(ThreadPoolExecutor(1))
        self.listener = self.cleanups.enter_context(socket.create_server(("127.0.0.1", 0)))
        self.listener.settimeout(WAIT_SECONDS)
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.client = self.cleanups.enter_context(quorate.connect(self.address, timeout=WAIT_SECONDS, transport="http"))

    def accept(self) -> socket.socket:
        """Returns the next connection once it has sent something."""
        connection = self.cleanups.enter_context(self.listener.accept()[0])
        connection.settimeout(WAIT_SECONDS)
        connection.recv(1 << 16)
        return connection

    def pooled_connection(self) -> socket.socket:
        read = self.threads.submit(self.client.get, "/a")
        connection = self.accept()
        connection.sendall(OK)
        read.result()
        return connection

    def on_signal(self, handler: Callable[[], object]) -> Callable[[], None]:
        """Returns a function that makes the main thread run ``handler``."""
        if not hasattr(signal, "pthread_kill"):
            self.skipTest("requires POSIX signals")
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, lambda *_: handler()))
        main = threading.get_ident()
        return lambda: signal.pthread_kill(main, signal.SIGUSR1)

    def test_write_does_not_use_a_pooled_connection_that_the_member_has_closed(self) -> None:
        connection = self.pooled_connection()
        connection.shutdown(socket.SHUT_WR)
        self.assertEqual(connection.recv(1), b"")
        self.listener.close()

        self.assertEqual(failure(lambda: self.client.set("/a", "x", timeout=0.2)), ("CONNECTIONLOSS", "not-applied"))

    def test_idle_connection_is_closed(self) -> None:
        with mock.patch("quorate._endpoint.IDLE_SECONDS", 0.05):
            self.assertEqual(self.pooled_connection().recv(1), b"")

    def test_deadline_ends_a_response_that_trickles(self) -> None:
        def trickle() -> Iterator[bytes]:
            while True:
                yield b"x"
                time.sleep(0.01)

        with FakeMember(lambda request: Reply(200, trickle())) as member, quorate.connect(member.address) as client:
            self.assertEqual(failure(lambda: client.get("/a", timeout=0.3)), ("CONNECTIONLOSS", "not-applied"))

    def test_deadline_ends_a_blocked_write(self) -> None:
        write = self.threads.submit(failure, lambda: self.client.request("PUT", "/a", body=LARGE, timeout=1))

        self.assertEqual(write.result(WAIT_SECONDS), ("OPERATIONTIMEOUT", "unknown"))

    def test_deadline_ends_a_handshake_and_a_dns_lookup(self) -> None:
        resolved = threading.Event()
        self.addCleanup(resolved.set)
        with quorate.connect("https://" + self.address, timeout=0.2) as client:
            self.assertEqual(failure(lambda: client.set("/a", "x")), ("CONNECTIONLOSS", "not-applied"))
        with mock.patch.object(socket, "getaddrinfo", lambda *_, **__: resolved.wait()):
            with quorate.connect("localhost:1", timeout=0.2) as client:
                self.assertEqual(failure(lambda: client.set("/a", "x")), ("CONNECTIONLOSS", "not-applied"))

    def test_rejection_is_read_during_a_blocked_write(self) -> None:
        write = self.threads.submit(failure, lambda: self.client.request("PUT", "/a", body=LARGE))
        connection = self.accept()

        connection.sendall(b'HTTP/1.1 413 \r\nContent-Length: 19\r\n\r\n{"code":"TOOLARGE"}')

        self.assertEqual(write.result(), ("TOOLARGE", "not-applied"))
        while connection.recv(1 << 20):  # The client closes a connection that has an incomplete request.
            pass

    def test_close_aborts_a_blocked_write_and_a_handshake(self) -> None:
        for scheme, outcome in (("http://", "unknown"), ("https://", "not-applied")):
            with self.subTest(scheme):
                client = quorate.connect(scheme + self.address, timeout=3600)
                write = self.threads.submit(failure, lambda: client.request("PUT", "/a", body=LARGE))
                self.accept()

                client.close()

                self.assertEqual(write.result(WAIT_SECONDS), ("CLOSED", outcome))

    def test_exception_of_a_signal_handler_ends_the_call_and_its_connection(self) -> None:
        for kind in (KeyboardInterrupt, TimeoutError):
            with self.subTest(kind):
                interrupt = self.on_signal(mock.Mock(side_effect=kind))

                def serve() -> bytes:
                    connection = self.accept()
                    interrupt()
                    return connection.recv(1)

                served = self.threads.submit(serve)
                self.assertRaises(kind, self.client.set, "/a", "x")
                self.assertEqual(served.result(), b"")

    def test_timeout_error_of_a_signal_handler_ends_a_call_that_is_waking_the_io_thread(self) -> None:
        interrupt = self.on_signal(mock.Mock(side_effect=itertools.chain([TimeoutError], itertools.repeat(None))))
        send = socket.socket.send

        def interrupted_send(connection: socket.socket, data: bytes, flags: int = 0) -> int:
            sent = send(connection, data, flags)
            if threading.current_thread() is threading.main_thread():
                interrupt()
            return sent

        with mock.patch.object(socket.socket, "send", interrupted_send):
            self.assertRaises(TimeoutError, self.client.set, "/a", "x", timeout=1)

    def test_signal_handler_may_close_the_client(self) -> None:
        interrupt = self.on_signal(self.client.close)
        self.threads.submit(self.accept).add_done_callback(lambda _: interrupt())

        self.assertEqual(failure(lambda: self.client.set("/a", "x")), ("CLOSED", "unknown"))

    def test_signal_handler_may_delete_the_ephemeral_that_its_thread_is_writing(self) -> None:
        handling = threading.Event()

        def deregister() -> None:
            handling.set()
            client.delete("/me")

        def handler(request: Received) -> Reply:
            if request.method == "PUT" and request.target.startswith("/znodes"):
                interrupt()
                handling.wait(WAIT_SECONDS)
                return WRITTEN
            if request.method == "POST":
                return session(600_000) if request.target == "/sessions" else document(201, path="/me")
            return Reply(204)

        interrupt = self.on_signal(deregister)
        with FakeMember(handler) as member, quorate.connect(member.address) as client:
            client.create("/me", ephemeral=True)

            self.assertEqual(client.set("/me", "x"), 3)
            self.assertEqual(member.requests[-1].method, "DELETE")

    def test_listener_that_a_blocking_call_triggers_runs_in_its_event_loop(self) -> None:
        async def scenario(client: quorate.Client) -> bool:
            is_blocking: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
            remove = quorate.AsyncClient(client).on_state(lambda _: is_blocking.set_result(_runtime.is_blocking()))
            client.find("/a")
            remove()
            return await is_blocking

        with FakeMember(in_sequence(problem(404, "NONODE"))) as member, quorate.connect(member.address) as client:
            self.assertFalse(asyncio.run(scenario(client)))

    @unittest.skipUnless(hasattr(os, "fork"), "requires fork")
    def test_close_in_a_forked_child_leaves_the_call_of_its_parent_alone(self) -> None:
        program = """if True:
            import os, sys, threading, quorate
            client = quorate.connect(sys.argv[1], transport="http")
            threading.Thread(target=lambda: print(client.get("/a").version)).start()
            sys.stdin.readline()
            if os.fork() == 0:
                client.close()
                os._exit(0)
            os.wait()
            print("closed", flush=True)"""
        command = [sys.executable, "-W", "ignore", "-c", program, self.address]
        environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
        with subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as parent:
            assert parent.stdin and parent.stdout
            connection = self.accept()
            parent.stdin.close()
            parent.stdout.readline()

            connection.sendall(OK)

            self.assertEqual(parent.stdout.read().strip(), b"3")
