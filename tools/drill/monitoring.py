"""What an operator sees: the shipped alerts in a real Prometheus, and the members' warnings."""

import json
import re

from cluster import TRUSTED, Cluster
from machine import ADDRESSES, HOME, REPOSITORY, get, start, wait_until

URL = "http://127.0.0.1:9090"


class Prometheus:
    def __init__(self, clusters: list[Cluster], scale: float) -> None:
        """A `scale` below 1 shortens the rules' durations of minutes."""
        self.clusters = clusters
        rules = (REPOSITORY / "docs/dashboard/alerts.yml").read_text()
        if scale < 1:
            rules = re.sub(r"(for: |\[)(\d+)m", lambda m: f"{m[1]}{max(20, round(int(m[2]) * 60 * scale))}s", rules)
        (HOME / "alerts.yml").write_text(rules)
        self.update_targets()
        (HOME / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "5s", "evaluation_interval": "5s"},
            "rule_files": ["alerts.yml"],
            "scrape_configs": [{
                "job_name": f"quorate/{cluster.name}", "scheme": "https", "metrics_path": "/actuator/prometheus",
                "tls_config": {"ca_file": str(TRUSTED)},
                "file_sd_configs": [{"files": [f"targets/{cluster.name}.json"]}],
            } for cluster in clusters],
        }))
        start(
            "prometheus", "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=prometheus",
            "--web.listen-address=" + URL.removeprefix("http://"),
        )
        wait_until("Prometheus is ready", lambda: get(URL + "/-/ready"))

    def update_targets(self) -> None:
        (HOME / "targets").mkdir(exist_ok=True)
        for cluster in self.clusters:
            (HOME / f"targets/{cluster.name}.json").write_text(json.dumps([{"targets": cluster.addresses("{}:8080")}]))

    def alerts(self, *states: str, host: str = "") -> set[str]:
        return {
            alert["labels"]["alertname"] for alert in json.loads(get(URL + "/api/v1/alerts"))["data"]["alerts"]
            if alert["state"] in states and alert["labels"].get("instance", "").startswith(host)
        }

    def await_alert(self, name: str, host: str = "") -> None:
        wait_until(f"{name} fires {host}", lambda: name in self.alerts("firing", host=host), 360)


def warnings() -> set[str]:
    """Returns all warnings and errors that members have logged so far, except the late summaries of repeated ones."""
    logs = [log for host in ADDRESSES if (log := HOME / f"{host}.log").exists()]
    pattern = r"(?m)^(?!.* more times in the last minute).*(?:WARN|ERROR).*\n"
    return {f"{log.stem}: {line}" for log in logs for line in re.findall(pattern, log.read_text())}
