"""Renews self-signed certificates under a running client."""

import asyncio
import os
import select
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Callable
from unittest import mock

import quorate
from quorate._dialer import _Socket


class SubjectHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, format: str, *arguments: object) -> None:
        pass

    def do_GET(self) -> None:
        name = self.connection.getpeercert()["subject"][0][0][1].encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(name), name))

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    def handle(self) -> None:
        try:
            super().handle()
        except OSError:
            self.close_connection = True


class TlsServer(ThreadingHTTPServer):
    context: ssl.SSLContext
    before_handshake: list[Callable[[], object]]

    def get_request(self) -> tuple[socket.socket, Any]:
        connection, address = super().get_request()
        if self.before_handshake:
            self.before_handshake.pop()()
        return self.context.wrap_socket(connection, server_side=True), address


@unittest.skipUnless(shutil.which("openssl"), "requires openssl")
@mock.patch("quorate._tls.POLL_SECONDS", 0)
class TlsFilesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        self.server = TlsServer(("127.0.0.1", 0), SubjectHandler)
        self.server.before_handshake = []
        self.server.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.server.context.verify_mode = ssl.CERT_REQUIRED
        for name in ("first", "second"):
            (self.root / name).mkdir()
            command = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name}"
            command += " -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert"
            subprocess.run(command.split(), cwd=self.root / name, check=True, capture_output=True)
            self.server.context.load_verify_locations(self.root / name / "cert")
            for file in (self.root / name).iterdir():
                os.utime(file, (0, 0))
        self.server.context.load_cert_chain(self.root / "first/cert", self.root / "first/key")
        threading.Thread(target=self.server.serve_forever, args=(0.01,)).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        (self.root / "data").symlink_to("first")
        self.copy("first/cert", "ca")
        self.address = f"https://127.0.0.1:{self.server.server_port}"
        self.tls = quorate.TlsFiles(self.root / "ca", self.root / "data/cert", self.root / "data/key")
        self.client = quorate.connect(self.address, tls=self.tls)
        self.addCleanup(self.client.close)
        self.assertEqual(b"first", self.subject())

    def test_from_environment_presents_the_certificate(self) -> None:
        files = {"QUORATE_TRUSTED": "ca", "QUORATE_CERTIFICATE": "second/cert", "QUORATE_KEY": "second/key"}
        variables = {"QUORATE_SERVER": self.address, **{name: str(self.root / file) for name, file in files.items()}}
        with mock.patch.dict(os.environ, variables, clear=True), quorate.from_environment() as client:
            self.assertEqual(b"second", client.request("GET", "/subject").body)

    def copy(self, source: str, target: str) -> None:
        shutil.copy2(self.root / source, self.root / target)

    def subject(self) -> bytes:
        return self.client.request("GET", "/subject").body

    def test_body_may_span_many_records(self) -> None:
        body = bytes(range(251)) * 40_000
        self.assertTrue(body == self.client.request("PUT", "/echo", body=body).body)
        self.assertEqual(b"first", self.subject())

    def test_write_without_a_client_certificate_is_not_applied(self) -> None:
        with quorate.connect(self.address, tls=quorate.TlsFiles(self.root / "ca")) as client:
            with self.assertRaisesRegex(quorate.UnavailableError, "TLS handshake"):
                client.set("/a", "x")

    def test_alert_is_read_although_a_reset_fails_the_send(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            with _Socket((socket.AF_INET, socket.SOCK_STREAM, 0, "", listener.getsockname())) as client:
                client.connect(listener.getsockname())
                with listener.accept()[0] as server:
                    client.send(b"unread")
                    server.recv(1)  # Closing with unread data sends a reset.
                    server.send(b"alert")
                poll = select.poll()
                poll.register(client, select.POLLHUP)
                poll.poll()
                self.assertEqual(7, client.send(b"request"))
                self.assertEqual(b"alert", client.recv(100))

    def test_host_name_is_verified(self) -> None:
        with quorate.connect(self.address.replace("127.0.0.1", "localhost"), tls=self.tls) as client:
            with self.assertRaisesRegex(quorate.UnavailableError, "not valid for 'localhost'"):
                client.get("/a")

    def test_host_header_and_sni_name_the_host_after_a_failover_between_its_addresses(self) -> None:
        def record(handler: SubjectHandler) -> None:
            names.append(handler.headers["Host"])
            handler.send_error(403)

        names: list[object] = []
        self.server.context.sni_callback = lambda connection, name, context: names.append(name)
        context = ssl.create_default_context(cafile=self.root / "ca")
        context.load_cert_chain(self.root / "first/cert", self.root / "first/key")
        context.check_hostname = False
        port = self.server.server_port
        found = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", port))] * 2
        with mock.patch.object(socket, "getaddrinfo", return_value=found):
            with quorate.connect(f"https://localhost:{port}", tls=context) as client:
                client._members.endpoints[0].dialer.rotate_from(0)
                with mock.patch.object(SubjectHandler, "do_GET", record):
                    self.assertRaises(quorate.QuorateError, client.get, "/a")

        self.assertEqual(names, ["localhost", f"localhost:{port}"] * 2)  # for the upgrade, and for plain HTTP

    def test_half_finished_renewal_keeps_last_files_and_warns_once(self) -> None:
        with self.assertLogs("quorate", "WARNING") as logs:
            self.copy("second/cert", "data/cert")
            self.assertEqual([b"first"] * 2, [self.subject(), self.subject()])
            (self.root / "data/key").unlink()
            self.assertEqual(b"first", self.subject())
            (self.root / "data/key").write_bytes((self.root / "second/key").read_bytes()[:60])
            self.assertEqual(b"first", self.subject())
        self.assertEqual(3, sum("TLS files" in line for line in logs.output))
        self.copy("second/key", "data/key")
        self.assertEqual(b"second", self.subject())

    def test_async_client_follows_replaced_symlink(self) -> None:
        async def scenario() -> None:
            async with await quorate.connect_async(self.address, tls=self.tls) as client:
                self.assertEqual(b"first", (await client.request("GET", "/subject")).body)
                (self.root / "data").unlink()
                (self.root / "data").symlink_to("second")
                self.assertEqual(b"second", (await client.request("GET", "/subject")).body)

        asyncio.run(scenario())

    def test_call_outlasts_rejected_handshake_until_bundle_arrives(self) -> None:
        bundle = (self.root / "second/cert").read_bytes() + (self.root / "first/cert").read_bytes()
        self.copy("second/cert", "ca")
        self.server.before_handshake.append(lambda: (self.root / "ca").write_bytes(bundle))
        self.assertEqual(b"first", self.subject())
        self.assertEqual([], self.server.before_handshake)

    def test_unusable_file_is_named_at_start(self) -> None:
        with self.assertRaisesRegex(ValueError, "second/key must be a PEM certificate and its key"):
            quorate.TlsFiles(self.root / "ca", self.root / "first/cert", self.root / "second/key")
        with self.assertRaisesRegex(FileNotFoundError, "not their content"):
            quorate.TlsFiles((self.root / "ca").read_text())
