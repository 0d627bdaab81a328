"""A fake scheduler, kubelet and DNS for one Kubernetes namespace.

Each pod is a member in its own network namespace, started by the image's launcher with the rendered environment and
monitored by the rendered probes. A volume is a directory, whose path replaces the mount path in variables and
arguments. Security contexts and resource limits are not applied.
"""

import base64
import contextlib
import os
import re
import ssl
import subprocess
import threading
import time
import traceback
import urllib.error
from pathlib import Path
from typing import Any

from control_plane import ControlPlane, request

BRIDGE = "pods"
SUBNET = "10.244.0"
UNVERIFIED = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # a kubelet verifies no certificate in probes and hooks
UNVERIFIED.check_hostname, UNVERIFIED.verify_mode = False, ssl.CERT_NONE


def ip(arguments: str) -> None:
    subprocess.run(["ip", *arguments.split()], check=True)


def url_of(container: Any, get: Any, address: str) -> str:
    port = next(each["containerPort"] for each in container["ports"] if each["name"] == get["port"])
    return f"{get['scheme'].lower()}://{address}:{port}{get['path']}"


def missing_keys(plane: ControlPlane, pod: Any) -> list[str]:
    """The ConfigMap keys for which a kubelet waits before it starts the pod's container."""
    maps = f"/api/v1/namespaces/{pod['metadata']['namespace']}/configmaps"
    data = {each["metadata"]["name"]: each.get("data", {}) for each in plane.api(maps)["items"]}
    sources = (each.get("valueFrom", {}).get("configMapKeyRef") for each in pod["spec"]["containers"][0]["env"])
    return [source["key"] for source in sources if source and source["key"] not in data.get(source["name"], {})]


class Probe:
    def __init__(self, container: Any, name: str, address: str) -> None:
        self.spec = container[name]
        self.url = url_of(container, self.spec["httpGet"], address)
        self.due = 0.0
        self.failures = 0
        self.passed = False

    def poll(self) -> None:
        if time.monotonic() < self.due:
            return
        self.due = time.monotonic() + self.spec["periodSeconds"]
        try:
            request(self.url, timeout=self.spec["timeoutSeconds"], tls=UNVERIFIED)
            self.failures, self.passed = 0, True
        except OSError:
            self.failures += 1

    def failed(self) -> bool:
        return bool(self.failures >= self.spec["failureThreshold"])


class Pod:
    """One pod's process. It is never restarted: a member that exits by itself fails the test."""

    def __init__(self, pod: Any, number: int, command: list[str], variables: dict[str, str], work: Path) -> None:
        self.name: str = pod["metadata"]["name"]
        self.host = f"{pod['spec']['hostname']}.{pod['spec']['subdomain']}"
        self.address = f"{SUBNET}.{number}"
        self.ready: bool | None = None
        self.kill_at: float | None = None
        container = pod["spec"]["containers"][0]
        hook = container.get("lifecycle", {}).get("preStop")
        self.pre_stop_url = url_of(container, hook["httpGet"], self.address) if hook else None
        headers = hook["httpGet"].get("httpHeaders", []) if hook else []
        self.pre_stop_headers = {each["name"]: each["value"] for each in headers}
        self.variables = variables
        self.is_down = False
        self.startup, self.readiness, self.liveness = (
            Probe(container, f"{kind}Probe", self.address) for kind in ("startup", "readiness", "liveness"))
        network = f"pod{number}"
        ip(f"netns add {network}")
        ip(f"link add {network} master {BRIDGE} up type veth peer name eth0 netns {network}")
        ip(f"-n {network} address add {self.address}/24 dev eth0")
        ip(f"-n {network} link set eth0 up")
        ip(f"-n {network} link set lo up")
        with open(work / f"{self.name}.log", "a") as log:
            self.process = subprocess.Popen(["nsenter", f"--net=/run/netns/{network}", *command,
                                             *container.get("args", [])],
                                            env=variables, stdout=log, stderr=log, cwd=work)

    def probe(self) -> bool:
        """Whether the pod is ready."""
        if self.is_down:
            return False
        if self.process.poll() is not None:
            raise RuntimeError(f"{self.name} exited with status {self.process.returncode}")
        for probe in (self.readiness, self.liveness) if self.startup.passed else (self.startup,):
            probe.poll()
        if self.startup.failed() or self.liveness.failed():
            raise RuntimeError(f"{self.name} failed its startup or liveness probe")
        return self.readiness.passed and not self.readiness.failed()

    def call_locally(self, method: str, path: str, output: str = "/dev/null") -> None:
        subprocess.run(["nsenter", f"--net=/proc/{self.process.pid}/ns/net", "curl", "-fsS", "-o", output,
                        "--max-time", "90", "-X", method, f"http://127.0.0.1:8080{path}"], check=True)

    def break_down(self) -> None:
        """Leaves the pod running but not ready, as a crash loop does."""
        self.is_down = True
        self.process.kill()

    def _stop(self, grace_seconds: int) -> None:
        if self.pre_stop_url:
            with contextlib.suppress(OSError):  # a failed hook does not keep the pod
                request(self.pre_stop_url, timeout=grace_seconds, headers=self.pre_stop_headers, tls=UNVERIFIED)
        self.process.terminate()

    def terminate(self, grace_seconds: int) -> bool:
        """Whether the process has exited."""
        if self.kill_at is None:
            self.kill_at = time.monotonic() + grace_seconds
            threading.Thread(target=self._stop, args=(grace_seconds,), daemon=True).start()
        elif time.monotonic() > self.kill_at:
            self.process.kill()
        return self.process.poll() is not None


class Kubelet:
    def __init__(self, plane: ControlPlane, namespace: str, jar: str, work: Path) -> None:
        self.plane, self.namespace, self.work = plane, namespace, work
        self.base = f"/api/v1/namespaces/{namespace}"
        self.pods: dict[str, Pod] = {}
        self.last_number = 1
        self.hosts = work / "hosts"
        self.launcher = work / "launcher"
        launcher = Path("deploy/image/quorate").read_text()
        self.launcher.write_text(re.sub(r"-jar \S+/quorate\.jar", lambda _: f"-jar '{jar}'", launcher))
        subprocess.run(["mount", "-t", "tmpfs", "run", "/run"], check=True)  # for ip netns
        ip(f"link add {BRIDGE} up type bridge")
        ip(f"address add {SUBNET}.1/24 dev {BRIDGE}")
        self._publish_names()
        threading.Thread(target=self._run, daemon=True).start()

    def pod(self, name: str) -> Pod:
        return next(pod for pod in list(self.pods.values()) if pod.name == name)

    def _run(self) -> None:
        try:
            while True:
                for pod in self.plane.api(f"{self.base}/pods")["items"]:
                    try:
                        self._sync(pod)
                    except urllib.error.HTTPError as error:
                        if error.code != 404 or "/pods/" not in error.url:  # an unbound or finished pod goes at once
                            raise
                self._publish_names()
                time.sleep(0.5)
        except Exception:
            traceback.print_exc()
            os._exit(1)

    def _sync(self, pod: Any) -> None:
        meta = pod["metadata"]
        path, running = f"{self.base}/pods/{meta['name']}", self.pods.get(meta["uid"])
        if "deletionTimestamp" not in meta and not self._project_files(pod):
            return
        if "deletionTimestamp" in meta:
            if running is None or running.terminate(meta["deletionGracePeriodSeconds"]):
                self.pods.pop(meta["uid"], None)
                self.plane.api(path, "DELETE", {"gracePeriodSeconds": 0})
        elif pod["spec"]["restartPolicy"] == "Never":
            if "nodeName" not in pod["spec"] and self._satisfies_affinity(pod):
                self.plane.api(f"{path}/binding", "POST",
                               {"metadata": {"name": meta["name"]}, "target": {"name": "node"}})
                threading.Thread(target=self._run_to_completion, args=(pod, path), daemon=True).start()
        elif "nodeName" not in pod["spec"]:
            self.plane.api(f"{path}/binding", "POST", {"metadata": {"name": meta["name"]}, "target": {"name": "node"}})
        elif running is None:
            if not missing_keys(self.plane, pod):
                self.last_number += 1  # a new pod has a new address
                self.pods[meta["uid"]] = Pod(pod, self.last_number, ["sh", str(self.launcher)], self._variables(pod),
                                             self.work)
        elif (ready := running.probe()) != running.ready:
            running.ready = ready
            condition = {"type": "Ready", "status": str(ready),
                         "lastTransitionTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
            self.plane.api(f"{path}/status", "PATCH", {"status": {"phase": "Running", "conditions": [condition]}})

    def _satisfies_affinity(self, job_pod: Any) -> bool:
        """The affinities of the chart's Jobs refer only to members."""
        has_member = any(pod["spec"]["restartPolicy"] == "Always" and "nodeName" in pod["spec"]
                         for pod in self.plane.api(f"{self.base}/pods")["items"])
        forbidden = "podAntiAffinity" if has_member else "podAffinity"
        return forbidden not in job_pod["spec"].get("affinity", {})

    def _run_to_completion(self, pod: Any, path: str) -> None:
        meta = pod["metadata"]
        arguments = [self._on_host(pod, each) for each in pod["spec"]["containers"][0]["args"]]
        with open(self.work / f"{meta['labels']['job-name']}.log", "w") as log:
            done = subprocess.run(["sh", str(self.launcher), *arguments], env=self._variables(pod), cwd=self.work,
                                  stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.plane.api(f"{path}/status", "PATCH", {"status": {"phase": "Failed" if done.returncode else "Succeeded"}})

    def _variables(self, pod: Any) -> dict[str, str]:
        container = pod["spec"]["containers"][0]
        variables = {
            "PATH": os.environ["PATH"],
            # The launcher's JVM options require Java 25.
            "JAVA_TOOL_OPTIONS": f"-XX:+IgnoreUnrecognizedVMOptions -Djdk.net.hosts.file={self.hosts}",
        }
        maps = {each["metadata"]["name"]: each for each in self.plane.api(f"{self.base}/configmaps")["items"]}
        for source in (each["configMapRef"] for each in container.get("envFrom", [])):
            if source["name"] in maps or not source.get("optional"):
                variables.update(maps[source["name"]].get("data", {}))
        for variable in container.get("env", []):
            variables[variable["name"]] = self._value(pod, variable)
        return {name: self._on_host(pod, value) if name.startswith("QUORATE_") else value
                for name, value in variables.items()}

    def _value(self, pod: Any, variable: Any) -> str:
        source = variable.get("valueFrom", {})
        if "secretKeyRef" in source:
            secret = self.plane.api(f"{self.base}/secrets/{source['secretKeyRef']['name']}")
            return base64.b64decode(secret["data"][source["secretKeyRef"]["key"]]).decode()
        if key := source.get("configMapKeyRef"):
            return str(self.plane.api(f"{self.base}/configmaps/{key['name']}")["data"][key["key"]])
        if "fieldRef" in source:
            (label,) = re.findall(r"^metadata\.labels\['(.+)'\]$", source["fieldRef"]["fieldPath"])
            return str(pod["metadata"]["labels"].get(label, ""))
        return str(variable.get("value", ""))

    def claimed_directory(self, name: str) -> Path:
        claim = self.plane.api(f"{self.base}/persistentvolumeclaims/{name}")
        directory = self.work / str(claim["metadata"]["uid"])
        directory.mkdir(exist_ok=True)
        return directory

    def _directory(self, pod: Any, volume: Any) -> Path:
        if claimed := volume.get("persistentVolumeClaim"):
            return self.claimed_directory(claimed["claimName"])
        directory = self.work / f"{pod['metadata']['uid']}-{volume['name']}"
        directory.mkdir(exist_ok=True)
        return directory

    def _on_host(self, pod: Any, text: str) -> str:
        """Translates a path in the container, also as the value of an option."""
        option, equals, path = text.rpartition("=")
        volumes = {volume["name"]: volume for volume in pod["spec"].get("volumes", [])}
        for mount in pod["spec"]["containers"][0].get("volumeMounts", []):
            if Path(path).is_relative_to(mount["mountPath"]):
                inside = Path(path).relative_to(mount["mountPath"])
                return f"{option}{equals}{self._directory(pod, volumes[mount['name']]) / inside}"
        return text

    def _project_files(self, pod: Any) -> bool:
        """Keeps the files of Secret and ConfigMap volumes up to date. False while a Secret is missing."""
        secrets = {each["metadata"]["name"]: each for each in self.plane.api(f"{self.base}/secrets")["items"]}
        for volume in pod["spec"].get("volumes", []):
            if source := volume.get("secret"):
                if source["secretName"] not in secrets:
                    return False
                data = secrets[source["secretName"]]["data"]
                contents = {key: base64.b64decode(value) for key, value in data.items()}
            elif source := volume.get("configMap"):
                data = self.plane.api(f"{self.base}/configmaps/{source['name']}")["data"]
                contents = {key: value.encode() for key, value in data.items()}
            else:
                continue
            for item in source.get("items", [{"key": key, "path": key} for key in contents]):
                file = self._directory(pod, volume) / item["path"]
                if not file.exists() or file.read_bytes() != contents[item["key"]]:
                    written = file.with_suffix(".new")
                    written.write_bytes(contents[item["key"]])
                    written.replace(file)
        return True

    def _publish_names(self) -> None:
        """Publishes a name only after its pod's startup probe has passed: later than any real DNS does."""
        lines = ["127.0.0.1 localhost"]
        for pod in self.pods.values():
            if pod.startup.passed:
                inside = f"{pod.host}.{self.namespace}.svc"
                lines.append(f"{pod.address} {inside}.cluster.local {inside} {pod.host}")
        written = self.hosts.with_suffix(".new")
        written.write_text("\n".join(lines) + "\n")
        written.replace(self.hosts)
