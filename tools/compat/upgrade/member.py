"""A single-member cluster on loopback, and its HTTP client."""

import contextlib
import http.client
import json
import os
import ssl
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness import HOST, JAVA_BIN, MemberProcess

REPOSITORY = Path(__file__).resolve().parents[3]
C1_ONLY = "-XX:TieredStopAtLevel=1"
NO_VERIFICATION = ["-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"]
JAVA = [str(JAVA_BIN / "java"), C1_ONLY, "-XX:+UseSerialGC", *NO_VERIFICATION]
TIMEOUT_S = 300
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("QUORATE_")}

SETTINGS = {
    "QUORATE_ETCD_PORT": "-1",
    "QUORATE_UPGRADE_FINALIZE": "manual",
    "QUORATE_WARM_UP": "1s",
    # The responses must not depend on how fast a member runs.
    "QUORATE_CONTAINER_DELAY": "1d",
    "QUORATE_LOG_STALL_TIMEOUT": "1h",
    "QUORATE_QUERY_TIMEOUT": "60s",
    "QUORATE_REQUEST_TIMEOUT": "30s",
    "SERVER_TOMCAT_KEEP_ALIVE_TIMEOUT": "1h",
}


@dataclass(frozen=True)
class Response:
    status: int
    headers: dict[str, str]  # names in lower case
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body)

    def decode(self) -> dict[str, Any]:
        is_json = self.body and "json" in self.headers.get("content-type", "")
        body = self.json() if is_json else self.body.decode(errors="replace")
        return {"status": self.status, "headers": self.headers, "body": body}


class Member:
    """Not thread-safe."""

    def __init__(self, port: int, tls: ssl.SSLContext | None = None) -> None:
        self.port, self.tls = port, tls
        self.url = f"{'https' if tls else 'http'}://{HOST}:{port}"
        self.connection = self.connect()

    def connect(self) -> http.client.HTTPConnection:
        if self.tls:
            return http.client.HTTPSConnection(HOST, self.port, timeout=90, context=self.tls)
        return http.client.HTTPConnection(HOST, self.port, timeout=90)

    def send(self, method: str, url: str, body: Any = None, headers: Mapping[str, str] | None = None) -> Response:
        """Sends a string as it is, and any other body as JSON."""
        content_type = {}
        if body is not None:
            content_type["Content-Type"] = "application/octet-stream" if isinstance(body, str) else "application/json"
            body = (body if isinstance(body, str) else json.dumps(body)).encode()
        self.connection.request(method, url, body, {**content_type, **(headers or {})})
        response = self.connection.getresponse()
        received = {name.lower(): value for name, value in response.getheaders()}
        if "key-feed" in received.get("content-type", ""):  # never ends
            self.connection.close()
            return Response(response.status, received, b"")
        return Response(response.status, received, response.read())

    def require(self, method: str, url: str, body: Any = None, headers: Mapping[str, str] | None = None) -> Response:
        response = self.send(method, url, body, headers)
        if response.status >= 300:
            raise RuntimeError(f"{method} {url} failed: status={response.status}, body={response.body!r}")
        return response

    def level(self) -> int:
        self.connection.close()  # the member may have closed it as idle
        level: int = self.require("GET", "/cluster").json()["formatLevel"]
        return level

    def require_level(self, expected: int) -> None:
        if (level := self.level()) != expected:
            raise RuntimeError(f"wrong format level: expected={expected}, actual={level}")

    def finalize(self) -> int:
        """Returns the new format level."""
        self.require("POST", "/cluster/upgrade")
        level: int = self.require("GET", "/cluster").json()["members"][0]["formatLevel"]  # the highest it supports
        self.require_level(level)
        return level

    def close_sessions(self) -> None:
        """Closes the sessions that programs left, which would otherwise expire during later requests."""
        for session in self.require("GET", "/sessions").json()["sessions"]:
            self.send("DELETE", f"/sessions/{session['id']}?force=true")
        if left := self.require("GET", "/sessions").json()["sessions"]:
            raise RuntimeError(f"sessions are still open after they were closed: {left}")


@contextlib.contextmanager
def running(jar: Path, data: Path, *options: str, tls: ssl.SSLContext | None = None) -> Iterator[Member]:
    """Starts a member that does not finalize an upgrade by itself. Its log is beside the data directory."""
    jvm_options = ["-Xms256m", "-Xmx512m", "-XX:MetaspaceSize=128m"]
    environment = ENVIRONMENT | SETTINGS
    command = [*JAVA, *jvm_options, "-jar", str(jar)]
    if jar == REPOSITORY / "target/quorate.jar":  # the launcher has a class cache for it
        environment["QUORATE_JAVA_OPTIONS"] = " ".join([C1_ONLY, *jvm_options])
        command = [str(REPOSITORY / "tools/quorate")]
    command += [*(options or ["--quorate.zookeeper.port=-1"]), f"--quorate.data-dir={data}"]
    with MemberProcess(command, data.with_suffix(".log"), tls=tls, env=environment, cwd=data.parent) as process:
        process.await_ready()
        yield Member(process.port, tls)
