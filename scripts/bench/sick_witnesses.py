"""Real clients that a sick member or a switch must not harm: a lock holder, and Kubernetes' API server with a watch."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator, Sequence

import namespaces
from api_server import TOKEN, Api, running
from node_process import NodeProcess, wait_until
from sick_cluster import Member

PORT = 6443
API = f"https://127.0.0.1:{PORT}"
OBJECTS = f"{API}/api/v1/namespaces/default/configmaps"
CURL = ["curl", "-fksN", "-H", f"Authorization: Bearer {TOKEN}", "-H", "Content-Type: application/json"]


def urls(members: Sequence[Member]) -> str:
    return ",".join(member.url for member in members)


def _get(url: str) -> str:
    return subprocess.run([*CURL, "-m", "10", url], capture_output=True, text=True, check=False).stdout


def api_server(program: pathlib.Path, members: Sequence[Member],
               folder: pathlib.Path) -> contextlib.AbstractContextManager[Api]:
    return running(program, urls(members), PORT, folder, f"--advertise-address={namespaces.SUBNET}.254")


@contextlib.contextmanager
def watched_objects(case: str, folder: pathlib.Path) -> Iterator[None]:
    """Creates ten objects a second. Raises ClusterError unless one unbroken watch sees each of them once."""
    selected, events = f"{OBJECTS}?labelSelector=case%3D{case}", folder / f"{case}.events"
    body = json.dumps({"metadata": {"generateName": "o-", "labels": {"case": case}}})

    def has_seen_all() -> bool:
        stored = [item["metadata"]["name"] for item in json.loads(_get(selected) or '{"items":[]}')["items"]]
        seen = [json.loads(line)["object"]["metadata"].get("name", "") for line in events.read_text().split("\n")[:-1]]
        return bool(stored) and sorted(seen) == sorted(stored)

    with NodeProcess("the watch", [*CURL, f"{selected}&watch=true"], events) as watch:
        with NodeProcess("the writer", [*CURL, "--rate", "10/s", "-m", "2", "-d", body, f"{OBJECTS}?n=[1-1000000]"],
                         folder / "writer.log"):
            yield
        wait_until([watch], f"{case}: the watch has not seen each object once", has_seen_all, 20, 0.5)


@contextlib.contextmanager
def held_lock(etcdctl: pathlib.Path, case: str, endpoints: str, folder: pathlib.Path) -> Iterator[None]:
    """Holds a lock with a TTL of 5 s through some endpoints. Raises ClusterError if it is lost."""
    log = folder / f"{case}.lock"
    with NodeProcess(f"{case}: the lock holder", [etcdctl, "--endpoints", endpoints, "lock", "--ttl=5", case],
                     log) as holder:
        wait_until([holder], "the lock is not held", lambda: f"{case}/" in log.read_text(), 20)
        yield
        # etcdctl exits when its session ends.
        holder.require_running()
