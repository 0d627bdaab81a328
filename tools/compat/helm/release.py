"""The Helm release that a scenario tests, and its control plane and kubelet."""

import json
import os
from pathlib import Path
from typing import Any

from control_plane import ControlPlane, request, wait_for
from kubelet import Kubelet, ip

NAMESPACE = "shop"
CHART = "deploy/helm/quorate"
ETCD_PORT = 12379
VALUES = [
    "--set=javaOptions=-Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
    f"--set=settings.quorate\\.etcd\\.port={ETCD_PORT}",
]


def check(holds: object, what: str, seen: object = "") -> None:
    if not holds:
        raise SystemExit(f"WRONG: {what}: {seen}")
    print(f"ok: {what}")


class Chart:
    """Runs helm and kubectl for the release."""

    def __init__(self, plane: ControlPlane) -> None:
        self.plane = plane
        self.values = list(VALUES)

    def succeeds(self, program: str, *arguments: str) -> None:
        done = self.plane.run(program, f"--namespace={NAMESPACE}", *arguments)
        if done.returncode != 0:
            raise SystemExit(f"WRONG: {program} {' '.join(arguments)}: {done.stdout}")

    def upgrade(self, members: int, *values: str) -> None:
        self.succeeds("helm", "upgrade", "--install", "quorate", CHART, *self.values, f"--set=members={members}",
                      *values)


class Release(Chart):
    """A release whose pods run."""

    def __init__(self, plane: ControlPlane, kubelet: Kubelet) -> None:
        super().__init__(plane)
        self.kubelet = kubelet

    def deploy(self, members: int) -> None:
        self.upgrade(members)
        self.succeeds("kubectl", "rollout", "status", "statefulset/quorate", "--timeout=280s")
        wait_for(f"{members} pods run", lambda: len(self.kubelet.pods) == members)

    def is_rejected(self, members: int, remedy: str, what: str, *values: str) -> None:
        done = self.plane.run("helm", f"--namespace={NAMESPACE}", "upgrade", "--install", "quorate", CHART,
                              *self.values, f"--set=members={members}", *values)
        check(done.returncode != 0 and remedy in done.stdout, what, done.stdout)

    def store(self, kind: str, name: str, files: dict[str, Path]) -> None:
        """Creates or replaces a Secret or a ConfigMap."""
        field = "stringData" if kind == "Secret" else "data"
        self.apply({"apiVersion": "v1", "kind": kind, "metadata": {"name": name},
                    field: {key: file.read_text() for key, file in files.items()}})

    def apply(self, document: object) -> None:
        file = self.plane.work / "applied.json"
        file.write_text(json.dumps(document))
        self.succeeds("kubectl", "apply", "-f", str(file))

    def mount(self, volume: Any, path: str, setting: str, file: str) -> None:
        """Adds the values that make a setting name a file of the volume."""
        values = self.plane.work / f"{volume['name']}.yaml"
        values.write_text(json.dumps({
            "volumes": [volume], "volumeMounts": [{"name": volume["name"], "mountPath": path}],
            "settings": {setting: f"{path}/{file}"}}))
        self.values.append(f"--values={values}")

    def url(self, member: int, path: str, port: int = 8080) -> str:
        return f"http://{self.kubelet.pod(f'quorate-{member}').address}:{port}{path}"

    def members(self) -> Any:
        return json.loads(request(self.url(1, "/cluster")))["members"]

    def has_voters(self, count: int, what: str) -> None:
        """Checks that every member is a voter, has the first write, and accepts a new write."""
        wait_for(f"{count} members vote", lambda: [
            each["role"] != "observer" and each["health"] == "ok" for each in self.members()] == [True] * count)
        values = []
        for member in range(1, count + 1):
            request(self.url(member, f"/znodes/through-{member}"), "PUT", b"x")
            values.append(request(self.url(member, "/znodes/colour?consistency=local")))
        check(values == ["blue"] * count, what, values)

    def remove(self, member: int) -> None:
        """Calls from inside the pod, as kubectl port-forward does: local clients are operators."""
        self.kubelet.pod("quorate-1").call_locally("DELETE", f"/cluster/members/{member}")


def start_control_plane(jar: str, work: Path) -> ControlPlane:
    if os.getpid() != 1:
        raise SystemExit("start this through tools/compat/helm/run: it requires private namespaces")
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    ip("link set lo up")
    plane = ControlPlane(jar, work)
    plane.api("/api/v1/namespaces", "POST", {"metadata": {"name": NAMESPACE}})
    return plane


def start(jar: str, work: Path) -> Release:
    plane = start_control_plane(jar, work)
    return Release(plane, Kubelet(plane, NAMESPACE, jar, work))
