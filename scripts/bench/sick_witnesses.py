"""Real clients that must not be harmed by a sick member: a lock holder, and Kubernetes' API server with a watch."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator, Sequence

import namespaces
from node_process import NodeProcess, wait_until
from sick_cluster import Member

API = "https://127.0.0.1:6443"
OBJECTS = f"{API}/api/v1/namespaces/default/configmaps"
CURL = ["curl", "-fksN", "-H", "Authorization: Bearer secret", "-H", "Content-Type: application/json"]


def _urls(members: Sequence[Member]) -> str:
    return ",".join(member.url for member in members)


def _get(url: str) -> str:
    return subprocess.run([*CURL, "-m", "10", url], capture_output=True, text=True, check=False).stdout


@contextlib.contextmanager
def api_server(program: pathlib.Path, members: Sequence[Member], folder: pathlib.Path) -> Iterator[None]:
    key = folder / "accounts.key"
    subprocess.run(["openssl", "genrsa", "-out", key, "2048"], capture_output=True, check=True)
    (folder / "tokens").write_text("secret,admin,1,system:masters\n")
    options = [f"--etcd-servers={_urls(members)}", "--bind-address=127.0.0.1", f"--cert-dir={folder}/api",
               f"--advertise-address={namespaces.SUBNET}.254", f"--token-auth-file={folder}/tokens",
               "--service-cluster-ip-range=10.0.0.0/24", "--service-account-issuer=https://localhost",
               f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}"]
    with NodeProcess("the API server", [program, *options], folder / "api-server.log") as server:
        wait_until([server], "the API server is not ready",
                   lambda: _get(f"{API}/readyz") and _get(f"{API}/api/v1/namespaces/default"), 120, 1)
        yield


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
def held_lock(etcdctl: pathlib.Path, case: str, members: Sequence[Member], folder: pathlib.Path) -> Iterator[None]:
    """Holds a lock with a TTL of 5 s through some members. Raises ClusterError if it is lost."""
    log = folder / f"{case}.lock"
    with NodeProcess(f"{case}: the lock holder", [etcdctl, "--endpoints", _urls(members), "lock", "--ttl=5", case],
                     log) as holder:
        wait_until([holder], "the lock is not held", lambda: f"{case}/" in log.read_text(), 20)
        yield
        # etcdctl exits when its session ends.
        holder.require_running()
