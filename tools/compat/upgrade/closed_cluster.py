"""Upgrades a closed cluster from a release's `quorate init`, and records its clients' results at each stage."""

import base64
import subprocess
from pathlib import Path
from typing import Any

import metrics
import restricted_client
from harness import HOST, free_port
from member import ENVIRONMENT, JAVA, TIMEOUT_S, Member, running
from restricted_client import Identity, Ports


def record(release: Path, jar: Path, directory: Path) -> dict[str, dict[str, Any]]:
    """Returns the results by phase."""
    old_jar, files, archive = release / "quorate.jar", directory / "init", directory / "archive"
    archive.mkdir(parents=True)
    init = ["init", str(files), f"--member={HOST}", "--client=app", "--client=stranger", f"--archive={archive}"]
    subprocess.run(
        [*JAVA, "-jar", old_jar, *init], env=ENVIRONMENT, stdout=subprocess.DEVNULL, check=True, timeout=TIMEOUT_S
    )
    zookeeper, etcd = free_port(), free_port()
    options = [
        *("server", "--config", str(files / "member-1")),
        f"--quorate.members=1@{HOST}:{free_port()}",
        f"--quorate.zookeeper.secure-port={zookeeper}",
        f"--quorate.etcd.port={etcd}",
        f"--quorate.dns.port={free_port()}",  # for its metrics
    ]
    tls = Identity(files / "admin").context()

    def record_phase(operator: Member, name: str) -> dict[str, Any]:
        results = restricted_client.record(release, files, Ports(operator.port, zookeeper, etcd), name)
        results["closed metrics"] = metrics.record(operator)
        results["closed metrics of the etcd port"] = metrics.record(Member(etcd, tls), "/metrics")
        operator.require("DELETE", f"/znodes/app/{name}?recursive=true")
        return results

    with running(old_jar, directory / "data", *options, tls=tls) as operator:
        level = operator.level()
        grant_znodes(operator)
        grant_keys(Member(etcd, tls))
        phases = {"release": record_phase(operator, "case00001")}
    with running(jar, directory / "data", *options, tls=tls) as operator:
        phases["unfinalized"] = record_phase(operator, "case00002")
        operator.require_level(level)
        operator.finalize()
        return phases | {"finalized": record_phase(operator, "case00003")}


def grant_znodes(operator: Member) -> None:
    for path in ("/app", "/services/app", "/config/app/colour", "/other/colour"):
        operator.require("PUT", f"/znodes{path}?parents=true", "blue")
    read_write = ["create", "read", "write", "delete"]
    for path, permissions in {"/app": read_write, "/services/app": read_write, "/config/app": ["read"]}.items():
        operator.require("PUT", f"/policies?path={path}", {"grants": [{"who": "x509:CN=app", "perms": permissions}]})


def grant_keys(etcd: Member) -> None:
    for name in ("root", "app"):
        etcd.require("POST", "/v3/auth/user/add", {"name": name, "options": {"no_password": True}})
        etcd.require("POST", "/v3/auth/role/add", {"name": name})
        etcd.require("POST", "/v3/auth/user/grant", {"user": name, "role": name})
    keys = {"key": base64.b64encode(b"app/").decode(), "range_end": base64.b64encode(b"app0").decode()}
    etcd.require("POST", "/v3/auth/role/grant", {"name": "app", "perm": {"permType": "READWRITE", **keys}})
    etcd.require("POST", "/v3/auth/enable", {})
