"""A cluster from `quorate init`, and what its operator does with it."""

import contextlib
import json
import shutil
import ssl
import subprocess
import threading
import time
from http.client import HTTPException, HTTPSConnection
from pathlib import Path
from typing import Any

from machine import HOME, LOAD_BALANCER, PROGRAMS, on, run, start, wait_until

QUORATE = PROGRAMS / "quorate"
TRUSTED = HOME / "authorities.crt"  # of both the source and the standby
DNS_PORT = 8600


class Member:
    def __init__(self, cluster: "Cluster", member_id: int, host: str) -> None:
        self.cluster, self.id, self.host = cluster, member_id, host
        self.folder = HOME / host
        self.process: subprocess.Popen[bytes] | None = None
        self.install()

    def install(self) -> None:
        """Copies the member's folder to its host."""
        shutil.copytree(self.cluster.folder / f"member-{self.id}", self.folder, dirs_exist_ok=True)

    def start(self, *, is_previous_release: bool = False) -> None:
        java_options = "-Xmx256m -XX:+IgnoreUnrecognizedVMOptions"
        launcher = PROGRAMS / "previous/quorate" if is_previous_release else QUORATE
        command = [str(launcher), "server", f"--config={self.folder}"]
        if len(self.cluster.members) > 1 and self.cluster.has_formed:
            command.append("--quorate.bootstrap=false")
        self.process = start(
            self.host, *on(self.host), "env", "QUORATE_CPUS=0.5", f"QUORATE_JAVA_OPTIONS={java_options}", *command,
        )

    def stop(self, signal: int) -> None:
        process = self.running_process()
        process.send_signal(signal)
        process.wait(15)

    def running_process(self) -> subprocess.Popen[bytes]:
        assert self.process and self.process.poll() is None, f"{self.host} has exited by itself"
        return self.process

    def request(self, method: str, path: str, body: object = None, identity: str = "admin") -> tuple[int, Any]:
        connection = HTTPSConnection(self.host, 8080, timeout=30, context=self.cluster.tls(identity))
        with contextlib.closing(connection):
            headers = {} if body is None else {"Content-Type": "application/json"}
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            content = response.read()
            return response.status, json.loads(content) if content.startswith(b"{") else content

    def await_live(self) -> None:
        path = "/actuator/health/liveness"
        wait_until(f"{self.host} starts", lambda: self.running_process() and self.request("GET", path)[0] == 200)

    def await_ready(self) -> None:
        path = "/actuator/health/readiness"
        wait_until(f"{self.host} is ready", lambda: self.running_process() and self.request("GET", path)[0] == 200)

    def serves_installed_certificate(self) -> bool:
        installed = "".join((self.folder / "member.crt").read_text().split())
        served = (ssl.get_server_certificate((self.host, port), timeout=30) for port in (8080, 2281, 2379))
        return all("".join(certificate.split()) in installed for certificate in served)


class Cluster:
    def __init__(self, name: str, members: list[str], *arguments: str, is_previous_release: bool = False) -> None:
        self.name, self.folder, self.has_formed = name, HOME / f"{name}-init", False
        self.files_lock = threading.Lock()  # a renewal replaces a certificate and its key one after the other
        self.admin_during_init: ssl.SSLContext | None = None
        cli = ["java", "-jar", f"{PROGRAMS}/previous/app/quorate.jar"] if is_previous_release else [str(QUORATE)]
        run(*cli, "init", self.folder, *(f"--member={member}" for member in members), *arguments)
        self.edit_settings("x509:CN=admin", f"x509:CN=admin,x509:CN=standby\nquorate.allowed-hosts: {LOAD_BALANCER}")
        with TRUSTED.open("a") as trusted:
            trusted.write((self.folder / "admin/authority.crt").read_text())
        self.members = [Member(self, n, member.split(",")[0]) for n, member in enumerate(members, 1)]
        self.last_responder = self.members[0]

    def init(self, *arguments: str) -> None:
        self.admin_during_init = self.tls("admin")
        try:
            with self.files_lock:
                run(QUORATE, "init", self.folder, *arguments)
        finally:
            self.admin_during_init = None

    def edit_settings(self, old: str, new: str) -> None:
        for file in self.folder.glob("member-*/application.yaml"):
            assert old in file.read_text(), f"{file} lacks {old}"
            file.write_text(file.read_text().replace(old, new))

    def copy_identity(self, identity: str, name: str) -> Path:
        with self.files_lock:
            return shutil.copytree(self.folder / identity, HOME / "identities" / name, dirs_exist_ok=True)

    def tls(self, identity: str) -> ssl.SSLContext:
        if identity == "admin" and (loaded := self.admin_during_init):
            return loaded  # a renewal can take 20 s, which timed checks must not wait for
        context = ssl.create_default_context(cafile=TRUSTED)
        with self.files_lock:
            context.load_cert_chain(self.folder / identity / "client.crt", self.folder / identity / "client.key")
        return context

    def addresses(self, pattern: str) -> list[str]:
        return [pattern.format(member.host) for member in self.members]

    def cli(self, *arguments: str) -> str:
        return run("bash", "-c", '. "$0" && "$@"', self.folder / "admin/env", QUORATE, *arguments)

    def etcdctl(self, member: Member, command: str) -> str:
        admin = self.folder / "admin"
        return run(
            "etcdctl", f"--endpoints=https://{member.host}:2379", "--command-timeout=60s", "--dial-timeout=60s",
            "--cacert", TRUSTED, "--cert", admin / "client.crt", "--key", admin / "client.key", *command.split(),
        )

    def request(self, method: str, path: str, body: object = None) -> Any:
        """Sends a repeatable request as the operator, with failover. Returns None for a GET of something absent."""
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            for member in sorted(self.members, key=lambda member: member is not self.last_responder):
                with contextlib.suppress(OSError, HTTPException):
                    status, content = member.request(method, path, body)
                    if status not in (503, 504):
                        assert status < 300 or (method, status) == ("GET", 404), f"{method} {path}: {status} {content}"
                        self.last_responder = member
                        return content if status < 300 else None
            time.sleep(0.5)
        raise AssertionError(f"no member serves {method} {path}")

    def grant(self, path: str, grants: dict[str, str]) -> None:
        entries = [{"who": who, "perms": permissions.split(",")} for who, permissions in grants.items()]
        self.request("PUT", f"/policies?path={path}", {"grants": entries})

    def leader(self) -> Member:
        """Waits until all members vote and are healthy."""
        roles: dict[int, str] = {}

        def is_complete() -> bool:
            listed = self.request("GET", "/cluster")["members"]
            roles.clear()
            roles.update({member["id"]: member["role"] for member in listed if member["health"] == "ok"})
            return sorted(roles.values()) == ["follower"] * (len(self.members) - 1) + ["leader"]

        wait_until(f"all members of the {self.name} vote", is_complete)
        return next(member for member in self.members if roles[member.id] == "leader")

    def await_ready(self) -> None:
        for member in self.members:
            member.await_ready()
        self.leader()
        self.has_formed = True

    def await_mirror(self, standby: "Cluster") -> None:
        marker = {"time": time.time()}
        self.request("PUT", "/znodes/marker", marker)
        wait_until("the standby catches up", lambda: standby.request("GET", "/znodes/marker") == marker)
