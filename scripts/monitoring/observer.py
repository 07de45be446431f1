"""A real Prometheus with Lattice's rules, and the dashboard's tiles as Grafana would colour them."""

import json
import pathlib
import re
import threading
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Mapping
from typing import Any

from node_process import ClusterError, NodeProcess, wait_until

SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400}
# A shorter time would turn every election into an alert.
SHORTEST_SECONDS = 10
Labels = dict[str, str]


def shortened(text: str, speed: int) -> str:
    """Divides the ranges, the `for` clauses and the hour of a backup's gap in some rules or queries."""
    def duration(match: re.Match[str]) -> str:
        seconds = int(match[2]) * SECONDS[match[3]]
        return f"{match[1]}{max(seconds // speed, min(seconds, SHORTEST_SECONDS))}s"

    return re.sub(r"(for: |\[)(\d+)([smhd])\b", duration, text).replace(" 3600", f" {3600 // speed}")


class Observer:
    """Scrapes every second. Thread-safe."""

    def __init__(self, program: pathlib.Path, config: pathlib.Path, folder: pathlib.Path, port: int,
                 speed: int) -> None:
        self._url = f"http://127.0.0.1:{port}"
        self._targets = folder / "targets.json"
        self._jobs: dict[str, Mapping[str, str]] = {}
        self._lock = threading.Lock()
        rules = shortened((config / "alerts.yml").read_text(), speed)
        self.alerts = set(re.findall(r"- alert: Lattice(\w+)", rules))
        board = json.loads(shortened((config / "grafana-board.json").read_text(), speed))
        self._panels = [panel for panel in board["panels"] if panel["type"] != "row"]
        (folder / "alerts.yml").write_text(rules)
        self._targets.write_text("[]")
        discovery = [{"files": [str(self._targets)], "refresh_interval": "1s"}]
        (folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "lattice", "file_sd_configs": discovery}]}))
        self.process = NodeProcess("Prometheus", [
            program, f"--config.file={folder / 'prometheus.yml'}", f"--storage.tsdb.path={folder / 'tsdb'}",
            f"--web.listen-address=127.0.0.1:{port}"], folder / "prometheus.log")
        wait_until([self.process], "Prometheus is not ready", self._is_ready, 60)

    def _is_ready(self) -> bool:
        try:
            return bool(self.query("vector(1)"))
        except (urllib.error.URLError, ClusterError):
            return False

    def scrape(self, job: str, addresses: Mapping[str, str]) -> None:
        """Sets the addresses of a job's instances."""
        with self._lock:
            self._jobs[job] = addresses
            groups = [{"targets": [address], "labels": {"job": name, "instance": instance}}
                      for name, instances in self._jobs.items() for instance, address in instances.items()]
            scratch = self._targets.with_suffix(".new")
            scratch.write_text(json.dumps(groups))
            scratch.replace(self._targets)

    def query(self, expression: str) -> list[tuple[Labels, float]]:
        body = urllib.parse.urlencode({"query": expression}).encode()
        try:
            with urllib.request.urlopen(f"{self._url}/api/v1/query", body, timeout=30) as response:
                found = json.load(response)["data"]["result"]
        except urllib.error.HTTPError as error:
            raise ClusterError(f"{expression}: {error.read().decode()}") from error
        return [(series["metric"], float(series["value"][1])) for series in found]

    def firing(self, job: str) -> list[Labels]:
        return [labels for labels, _ in self.query(f'ALERTS{{job="{job}",alertstate="firing"}}')]

    def ever_fired(self, job: str) -> set[str]:
        found = self.query(f'last_over_time(ALERTS{{job="{job}",alertstate="firing"}}[1d])')
        return {labels["alertname"].removeprefix("Lattice") for labels, _ in found}

    def failed_evaluations(self) -> list[str]:
        with urllib.request.urlopen(f"{self._url}/api/v1/rules", timeout=30) as response:
            groups = json.load(response)["data"]["groups"]
        return [f"{rule['name']}: {rule['lastError']}" for group in groups for rule in group["rules"]
                if rule["health"] == "err"]

    def _values(self, panel: Mapping[str, Any], job: str) -> list[float]:
        variables = {"$job": job, "$tenant": ".*", "$__rate_interval": f"{SHORTEST_SECONDS}s"}
        return [value for target in panel["targets"]
                for _, value in self.query(re.sub(r"\$\w+", lambda name: variables[name[0]], target["expr"]))]

    def warning_tiles(self, job: str) -> dict[str, set[str]]:
        """Returns the titles of the tiles that have a red or an orange field, with the alerts that each names."""
        return {panel["title"]: set(re.findall(r"Lattice(\w+)", panel["description"]))
                for panel in self._panels
                if panel["type"] == "stat" and {"red", "orange"} & colours(panel, self._values(panel, job))}

    def empty_panels(self, job: str) -> set[str]:
        return {panel["title"] for panel in self._panels if not self._values(panel, job)}


def colours(tile: Mapping[str, Any], values: list[float]) -> set[str]:
    """A value gets the colour of the highest threshold that it reaches. A mapping leaves NaN without a colour."""
    reducers = tile["options"]["reduceOptions"]["calcs"]
    if reducers != ["last"] or not all(target["instant"] for target in tile["targets"]):
        raise ClusterError(f"the tile {tile['title']} does not show the present")
    steps = tile["fieldConfig"]["defaults"]["thresholds"]["steps"]
    return {[step["color"] for step in steps if step["value"] is None or value >= step["value"]][-1]
            for value in values if value == value}
