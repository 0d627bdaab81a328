"""Tests the chart's hooks with the real scheduler, and without members. Started by ./run."""

import sys
from pathlib import Path

from control_plane import wait_for
from kubelet import missing_keys
from nodes import STORAGE_CLASS, Nodes
from release import CHART, NAMESPACE, Chart, check, start_control_plane

STATEFUL_SET = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/quorate"
SURVIVOR = f"/api/v1/namespaces/{NAMESPACE}/pods/quorate-3"


def may_bootstrap(chart: Chart) -> bool:
    """Whether a member that starts now could form a cluster."""
    maps = {each["metadata"]["name"]: each.get("data", {})
            for each in chart.plane.api(f"/api/v1/namespaces/{NAMESPACE}/configmaps")["items"]}
    variables: dict[str, str] = {}
    for source in chart.plane.api(STATEFUL_SET)["spec"]["template"]["spec"]["containers"][0]["envFrom"]:
        variables.update(maps.get(source["configMapRef"]["name"], {}))
    return variables.get("QUORATE_BOOTSTRAP") != "false"


def upgrade_times_out(chart: Chart, *values: str) -> bool:
    done = chart.plane.run("helm", f"--namespace={NAMESPACE}", "upgrade", "--install", "quorate", CHART, *chart.values,
                           *values, "--timeout=5s")
    return done.returncode != 0


def uninstall(chart: Chart) -> None:
    chart.succeeds("helm", "uninstall", "quorate")
    wait_for("no ConfigMap or pod is left", lambda: not any(
        chart.plane.api(f"/api/v1/namespaces/{NAMESPACE}/{kind}")["items"] for kind in ("configmaps", "pods")))
    chart.succeeds("kubectl", "delete", "pvc", "--all")


def installation(chart: Chart, nodes: Nodes) -> None:
    chart.upgrade(1)
    check(not may_bootstrap(chart), "after its installation, a single member forms no new cluster")
    # Earlier charts lack this annotation.
    chart.succeeds("kubectl", "annotate", "configmap/quorate", "quorate.io/protects-sole-voter-")
    chart.upgrade(1)
    check(may_bootstrap(chart), "the image of an earlier chart does not get a setting that it rejects")
    for _ in range(2):
        chart.upgrade(1, "--set=image.tag=next")
        check(not may_bootstrap(chart), "the next image is protected")
    uninstall(chart)

    nodes.completes_jobs = False
    check(upgrade_times_out(chart) and may_bootstrap(chart), "a new installation may bootstrap until a member is ready")
    nodes.completes_jobs = True
    chart.upgrade(3)
    check(not may_bootstrap(chart), "the repetition of an installation that timed out ends the bootstrap")
    uninstall(chart)

    chart.upgrade(3)
    check(not may_bootstrap(chart), "after their installation, 3 members form no new cluster")
    chart.upgrade(3)
    chart.succeeds("helm", "rollback", "quorate", "1")
    check(not may_bootstrap(chart), "an upgrade and a rollback keep that protection")


def rollback_to_earlier_chart(chart: Chart) -> None:
    """An earlier chart's ConfigMap has only the settings, and the pods are replaced after it."""
    chart.upgrade(3)
    chart.succeeds("kubectl", "patch", "configmap/quorate", "--patch", '{"data":{"MEMBERS_MAY_START":null}}')
    template = chart.plane.api(STATEFUL_SET)["spec"]["template"]
    awaited_keys = missing_keys(chart.plane, {**template, "metadata": {"namespace": NAMESPACE}})
    check(not awaited_keys, "a container can restart during a rollback to an earlier chart", awaited_keys)


def await_all_scheduled(nodes: Nodes) -> None:
    wait_for("3 members have a node", lambda: sum(map(bool, nodes.members().values())) == 3)


def recover(chart: Chart, survivor: int, *values: str) -> None:
    chart.upgrade(3, f"--set=recovery.survivor={survivor}", "--set=recovery.options={--yes}", *values)
    job = chart.plane.api(STATEFUL_SET)["metadata"]["annotations"]["quorate.io/recovery-job"]
    chart.succeeds("kubectl", "wait", "--for=condition=Complete", "--timeout=280s", f"job/{job}")
    chart.succeeds("kubectl", "delete", "pvc", *(f"data-quorate-{each}" for each in (1, 2, 3) if each != survivor))


def survivor_starts_first(chart: Chart, nodes: Nodes) -> None:
    chart.values.append("--set=settings.quorate\\.bootstrap=false")
    await_all_scheduled(nodes)
    recover(chart, 3, "--set=archive.bucket=s3://production/archive")
    check(upgrade_times_out(chart, "--set=resources.requests.cpu=3") and nodes.members() == {"quorate-3": None},
          "no empty member starts before the survivor has a node", nodes.members())
    pod = chart.plane.api(SURVIVOR)
    check("s3://production" not in str(pod), "the survivor starts without the archive that only the recovery had")
    chart.upgrade(3)
    await_all_scheduled(nodes)
    print("ok: an upgrade with values that fit the node starts all members")

    for survivor in 2, 3, 2, 3:
        recover(chart, survivor)
        chart.upgrade(3)
        await_all_scheduled(nodes)
    annotations = chart.plane.api(STATEFUL_SET)["metadata"]["annotations"]
    check("quorate.io/recovered-member" not in annotations, "4 more recoveries end with all members", annotations)


def survivor_keeps_its_node(chart: Chart, nodes: Nodes) -> None:
    """A rolling update would free the node for an empty member that is still Pending."""
    recover(chart, 3, "--set=settings.quorate\\.audit=writes")
    nodes.completes_jobs = False
    check(upgrade_times_out(chart, "--set=image.tag=misspelt"), "the upgrade waits for its Job")
    wait_for("the survivor has a node", lambda: nodes.members().get("quorate-3"))
    pod = chart.plane.api(SURVIVOR)
    awaited_keys = missing_keys(chart.plane, pod)
    upgrade_times_out(chart, "--set=image.tag=misspelt")
    check(chart.plane.api(SURVIVOR)["metadata"]["uid"] == pod["metadata"]["uid"], "the same values keep the pod")
    nodes.completes_jobs = True
    chart.upgrade(3)
    await_all_scheduled(nodes)
    uid = chart.plane.api(STATEFUL_SET)["metadata"]["uid"]
    revisions = chart.plane.api(f"/apis/apps/v1/namespaces/{NAMESPACE}/controllerrevisions")["items"]
    count = sum(each["metadata"]["ownerReferences"][0]["uid"] == uid for each in revisions)
    check(count == 1, "other values than the recovery's cause no rolling update", count)
    check(awaited_keys and not missing_keys(chart.plane, chart.plane.api(SURVIVOR)),
          "the survivor starts only with the upgrade's settings", awaited_keys)
    template = chart.plane.api(STATEFUL_SET)["spec"]["template"]
    chart.upgrade(3)
    check(chart.plane.api(STATEFUL_SET)["spec"]["template"] == template, "the next upgrade restarts no pod")


def main(jar: str, work: Path) -> None:
    chart = Chart(start_control_plane(jar, work))
    chart.values.append(f"--set=storage.class={STORAGE_CLASS}")
    nodes = Nodes(chart.plane, NAMESPACE)
    installation(chart, nodes)
    rollback_to_earlier_chart(chart)
    survivor_starts_first(chart, nodes)
    survivor_keeps_its_node(chart, nodes)
    uninstall(chart)


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
