"""Nodes with zonal disks for the real scheduler. They run no process: Jobs succeed, and members are never ready."""

import contextlib
import os
import threading
import time
import traceback
import urllib.error
from typing import Any

from control_plane import ControlPlane

ZONE_LABEL = "topology.kubernetes.io/zone"
STORAGE_CLASS = "zonal"


class Nodes:
    """One node in each of 3 zones, both named alike."""

    def __init__(self, plane: ControlPlane, namespace: str) -> None:
        self.plane = plane
        self.base = f"/api/v1/namespaces/{namespace}"
        self.completes_jobs = True
        for name in ("east", "north", "west"):
            plane.api("/api/v1/nodes", "POST", {
                "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name, ZONE_LABEL: name}},
                "status": {"capacity": {"cpu": "2", "memory": "4Gi", "pods": "20"}}})
        plane.api("/apis/storage.k8s.io/v1/storageclasses", "POST", {
            "metadata": {"name": STORAGE_CLASS}, "provisioner": "test.example/disks",
            "volumeBindingMode": "WaitForFirstConsumer"})
        plane.start_scheduler()
        threading.Thread(target=self._run, daemon=True).start()

    def members(self) -> dict[str, Any]:
        """The node of each member's pod; None while it is not scheduled."""
        return {pod["metadata"]["name"]: pod["spec"].get("nodeName") for pod in self._list("pods")
                if pod["spec"]["restartPolicy"] == "Always"}

    def _list(self, kind: str) -> Any:
        return self.plane.api(f"{self.base}/{kind}")["items"]

    def _run(self) -> None:
        try:
            while True:
                for kind, sync in ("persistentvolumeclaims", self._provision), ("pods", self._advance):
                    for item in self._list(kind):
                        with contextlib.suppress(urllib.error.HTTPError):  # it is gone, or has its disk already
                            sync(item)
                time.sleep(0.3)
        except Exception:
            traceback.print_exc()
            os._exit(1)

    def _provision(self, claim: Any) -> None:
        meta, spec = claim["metadata"], claim["spec"]
        zone = meta.get("annotations", {}).get("volume.kubernetes.io/selected-node")
        if zone and "volumeName" not in spec:
            in_zone = {"matchExpressions": [{"key": ZONE_LABEL, "operator": "In", "values": [zone]}]}
            self.plane.api("/api/v1/persistentvolumes", "POST", {"metadata": {"name": meta["uid"]}, "spec": {
                "storageClassName": STORAGE_CLASS, "accessModes": spec["accessModes"],
                "capacity": spec["resources"]["requests"], "local": {"path": "/disk"},
                "claimRef": {"namespace": meta["namespace"], "name": meta["name"], "uid": meta["uid"]},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [in_zone]}}}})

    def _advance(self, pod: Any) -> None:
        path = f"{self.base}/pods/{pod['metadata']['name']}"
        is_scheduled_job = pod["spec"]["restartPolicy"] == "Never" and "nodeName" in pod["spec"]
        if "deletionTimestamp" in pod["metadata"]:
            self.plane.api(path, "DELETE", {"gracePeriodSeconds": 0, "preconditions": {"uid": pod["metadata"]["uid"]}})
        elif is_scheduled_job and self.completes_jobs and pod["status"]["phase"] == "Pending":
            self.plane.api(f"{path}/status", "PATCH", {"status": {"phase": "Succeeded"}})
