"""Tests the README's disaster recovery with an encrypted cluster. Started by ./run."""

import json
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path

from control_plane import request, wait_for
from release import NAMESPACE, Release, check, start

NO_BOOTSTRAP = "--set=settings.quorate\\.bootstrap=false"
FROM_ARCHIVE = "--set=recovery.restoreFrom=/archive"
FROM_FILE = ("--set=recovery.restoreFrom=/backup/quorate.backup", "--set=recovery.claim=backups")


def run_job(release: Release, members: int, *values: str) -> tuple[bool, str]:
    """Whether the recovery Job of these values succeeds, and its output."""
    release.upgrade(members, *values)
    stateful_set = release.plane.api(f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/quorate")
    name = stateful_set["metadata"]["annotations"]["quorate.io/recovery-job"]

    def conditions() -> set[str]:
        job = release.plane.api(f"/apis/batch/v1/namespaces/{NAMESPACE}/jobs/{name}")
        return {each["type"] for each in job["status"].get("conditions", [])}

    wait_for("the Job has finished", lambda: conditions() & {"Complete", "Failed"})
    return "Complete" in conditions(), (release.plane.work / f"{name}.log").read_text()


def lose_volumes(release: Release, *members: int) -> None:
    """The pods return empty, and wait for a cluster."""
    old = set(release.kubelet.pods)
    for member in members:
        release.kubelet.pod(f"quorate-{member}").break_down()
    release.succeeds("kubectl", "delete", "pvc", *(f"data-quorate-{member}" for member in members))
    release.succeeds("kubectl", "delete", "pod", *(f"quorate-{member}" for member in members))
    wait_for("the new pods run", lambda: len(members) == sum(
        pod.startup.passed for uid, pod in list(release.kubelet.pods.items()) if uid not in old))


def await_outage(release: Release) -> None:
    path = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/quorate"
    wait_for("no pod is ready", lambda: not release.plane.api(path)["status"].get("readyReplicas"))


def metric(release: Release, member: int, name: str) -> float:
    lines = request(release.url(member, "/actuator/prometheus")).splitlines()
    return next(float(line.split()[-1]) for line in lines if line.startswith((f"{name} ", f"{name}{{")))


def uninstall(release: Release) -> None:
    release.succeeds("helm", "uninstall", "quorate")
    wait_for("the pods are gone", lambda: not release.plane.api(f"/api/v1/namespaces/{NAMESPACE}/pods")["items"])


def point_in_time(release: Release, jar: str, keys: Path) -> None:
    request(release.url(1, "/znodes/colour"), "PUT", b"blue")
    before_mistake = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    backup = release.kubelet.claimed_directory("backups") / "quorate.backup"
    release.kubelet.pod("quorate-1").call_locally("GET", "/backup", str(backup))
    request(release.url(1, "/znodes/colour"), "PUT", b"mistake")
    release.values.append(NO_BOOTSTRAP)
    release.is_rejected(3, "some are ready", "a restore does not stop a working cluster", FROM_ARCHIVE)

    subprocess.run(["java", "-jar", jar, "encryption-key", str(keys), "--rotate"], check=True, capture_output=True)
    release.store("Secret", "quorate-keys", {"keys.json": keys})
    primary = json.loads(keys.read_text())["primaryKeyId"]
    for member in (1, 2, 3):
        wait_for("the member has rewritten its files", lambda: (
            metric(release, member, "quorate_encryption_key") == primary
            and metric(release, member, "quorate_encryption_stale_files") == 0))
    print("ok: members load a rotated key from their Secret")

    lose_volumes(release, 1, 2, 3)
    await_outage(release)
    succeeded, output = run_job(release, 3, "--set=recovery.restoreFrom=/archive/misspelt")
    check(not succeeded and "does not exist" in output, "the Job fails without its source", output)
    release.is_rejected(3, "has not succeeded", "the members do not start after a failed restore")

    succeeded, output = run_job(release, 3, FROM_ARCHIVE, f"--set=recovery.options={{--to={before_mistake}}}")
    check(succeeded, "the Job restores into the volume of a member that never joined", output)
    release.deploy(3)
    release.has_voters(3, "all members have the state from before the mistake")


def lost_majority(release: Release) -> None:
    request(release.url(3, "/znodes/after-restore"), "PUT", b"kept")
    lose_volumes(release, 1, 2)
    await_outage(release)
    succeeded, output = run_job(release, 3, "--set=recovery.survivor=3")
    check(not succeeded and "Member 3 holds" in output, "without --yes, the Job only prints the last zxid", output)

    succeeded, output = run_job(release, 3, "--set=recovery.survivor=3", "--set=recovery.options={--yes}")
    check(succeeded, "the Job recovers the survivor", output)
    release.deploy(3)
    release.has_voters(3, "all members have the survivor's data")


def replaced_member(release: Release) -> None:
    lose_volumes(release, 1)
    wait_for("member 1 has the latest data", lambda: request(release.url(1, "/znodes/after-restore")) == "kept")
    release.has_voters(3, "member 1 is rebuilt from its peers, not from the backup")


def new_installation(release: Release) -> None:
    uninstall(release)
    log = release.kubelet.claimed_directory("data-quorate-1") / "log"
    before = {file: file.read_bytes() for file in log.iterdir()}
    succeeded, output = run_job(release, 3, *FROM_FILE)
    is_unchanged = before == {file: file.read_bytes() for file in log.iterdir()}
    check(not succeeded and "holds data already" in output and is_unchanged, "a restore overwrites no data", output)

    uninstall(release)
    release.succeeds("kubectl", "delete", "pvc", "-l", "app.kubernetes.io/instance=quorate")
    release.values.remove(NO_BOOTSTRAP)
    succeeded, output = run_job(release, 1, *FROM_FILE)
    check(succeeded, "a new installation restores a backup file into a new claim", output)
    release.deploy(1)
    release.has_voters(1, "the claim outlives the Job, and a single member serves the backup")


def main(jar: str, work: Path) -> None:
    release = start(jar, work)
    for name in ("archive", "backups"):
        release.apply({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name},
                       "spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}})
    keys = work / "keys.json"
    subprocess.run(["java", "-jar", jar, "encryption-key", str(keys)], check=True, capture_output=True)
    release.store("Secret", "quorate-keys", {"keys.json": keys})
    release.mount({"name": "keys", "secret": {"secretName": "quorate-keys"}}, "/keys",
                  "quorate.encryption.key-file", "keys.json")
    release.values.append("--set=archive.claim=archive")
    release.deploy(3)

    point_in_time(release, jar, keys)
    lost_majority(release)
    replaced_member(release)
    new_installation(release)


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
