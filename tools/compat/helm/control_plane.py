"""A kube-apiserver and the StatefulSet and Job controllers on loopback. A Quorate member is their etcd."""

import json
import os
import secrets
import ssl
import subprocess
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

SERVER = "https://127.0.0.1:6443"
TIMEOUT_SECONDS = 300


def wait_for(what: str, condition: Callable[[], object]) -> None:
    """Polls until the condition is true; a connection error counts as false."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except OSError:
            pass
        time.sleep(0.5)
    raise TimeoutError(f"timed out after {TIMEOUT_SECONDS} s waiting until {what}")


def request(url: str, method: str = "GET", body: bytes | None = None, timeout: float = 30,
            headers: dict[str, str] | None = None, tls: ssl.SSLContext | None = None) -> str:
    """The body of a response with status 2xx; raises OSError otherwise."""
    sent = urllib.request.Request(url, body, headers or {}, method=method)
    with urllib.request.urlopen(sent, timeout=timeout, context=tls) as response:
        return str(response.read().decode())


class ControlPlane:
    def __init__(self, jar: str, work: Path) -> None:
        self.work = work
        self.token = secrets.token_hex(16)
        self.kubeconfig = work / "kubeconfig"
        self.ca = work / "certificates/apiserver.crt"
        self._start_store(jar)
        self._start_apiserver()
        self._spawn("kube-controller-manager", f"--kubeconfig={self.kubeconfig}", "--secure-port=0",
                    "--controllers=statefulset,job,garbagecollector,persistentvolume-binder", "--leader-elect=false",
                    "--feature-gates=MaxUnavailableStatefulSet=false")

    def start_scheduler(self) -> None:
        self._spawn("kube-scheduler", f"--kubeconfig={self.kubeconfig}", "--secure-port=0", "--leader-elect=false")

    def _spawn(self, *command: str) -> None:
        with open(self.work / f"{command[0]}.log", "w") as log:
            subprocess.Popen(command, stdout=log, stderr=log, cwd=self.work, env={"PATH": os.environ["PATH"]})

    def _start_store(self, jar: str) -> None:
        self._spawn("java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar", jar,
                    f"--quorate.data-dir={self.work}/store")
        wait_for("the store is ready", lambda: request("http://127.0.0.1:2379/health"))

    def _start_apiserver(self) -> None:
        key, tokens = self.work / "accounts.key", self.work / "tokens.csv"
        subprocess.run(["openssl", "genrsa", "-out", str(key), "2048"], check=True, capture_output=True)
        tokens.write_text(f"{self.token},admin,admin,system:masters\n")
        self.kubeconfig.touch(0o600)
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": str(self.ca)}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        }))
        self._spawn("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
                    "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", f"--cert-dir={self.ca.parent}",
                    f"--token-auth-file={tokens}", "--service-cluster-ip-range=10.96.0.0/24",
                    "--service-account-issuer=test", f"--service-account-key-file={key}",
                    f"--service-account-signing-key-file={key}",
                    # Their controllers do not run.
                    "--disable-admission-plugins=ServiceAccount,StorageObjectInUseProtection,TaintNodesByCondition")
        wait_for("kube-apiserver is ready", lambda: self._text("/readyz") == "ok")

    def _text(self, path: str, method: str = "GET", body: object = None) -> str:
        kind = "merge-patch+json" if method == "PATCH" else "json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": f"application/{kind}"}
        sent = urllib.request.Request(SERVER + path, None if body is None else json.dumps(body).encode(), headers)
        sent.method = method
        with urllib.request.urlopen(sent, timeout=60, context=ssl.create_default_context(cafile=self.ca)) as response:
            return str(response.read().decode())

    def api(self, path: str, method: str = "GET", body: object = None) -> Any:
        return json.loads(self._text(path, method, body))

    def run(self, program: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Runs helm or kubectl against this server, with none of the user's own settings."""
        return subprocess.run([program, f"--kubeconfig={self.kubeconfig}", *arguments], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=TIMEOUT_SECONDS,
                              env={"PATH": os.environ["PATH"], "HOME": str(self.work)})
