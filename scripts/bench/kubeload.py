"""Runs the tool kubeload, which puts Kubernetes' load on a cluster."""

import json
import pathlib
import subprocess
from collections.abc import Sequence
from typing import TypedDict

import clusters

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The average size of the objects of `fill`.
OBJECT_BYTES = 2530


class Result(TypedDict):
    """What kubeload prints; see scripts/tools/kubeload/result.go."""

    seconds: float
    throughput_per_s: float
    p50_us: float
    p99_us: float
    server_cpu_us_per_op: float
    written_bytes_per_op: float
    resident_bytes: float
    peak_resident_bytes: float
    errors: int


def warm_up(endpoints: Sequence[str], seconds: float, *arguments: str) -> None:
    """Writes at full load and then at 600 writes a second, so that a JVM compiles the code of both."""
    for rate in (0, 600):
        run(endpoints, [], f"--rate={rate}", f"--duration={seconds / 2}s", *arguments, "write")


def run(endpoints: Sequence[str], pids: Sequence[int], *arguments: str) -> Result:
    """Runs the tool once. A failed request is an error, because it would have been cheap."""
    command = [str(ROOT / ".tools" / "kubeload"), f"--endpoints={','.join(endpoints)}",
               f"--pids={','.join(map(str, pids))}", *arguments]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise clusters.ClusterError(f"kubeload {' '.join(arguments)} failed: {done.stderr.strip()}")
    result: Result = json.loads(done.stdout)
    if result["errors"]:
        raise clusters.ClusterError(f"requests of kubeload {' '.join(arguments)} failed: {done.stdout.strip()}")
    return result
