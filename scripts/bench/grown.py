"""A Lattice cluster that has grown from three nodes to six, with three groups and without a control plane."""

import http.client
import json
import pathlib
import shutil
import subprocess
from typing import Any

import clusters
import namespaces
import node_process

GROUPS = {"g1": ("n1", "n2", "n3"), "g2": ("n4", "n5", "n6"), "g3": ("n2", "n4", "n6")}
FOUNDERS = GROUPS["g1"]
NODES = (*FOUNDERS, *GROUPS["g2"])
CLIENT_PORT = 2379
RAFT_PORT = 2380
# Each node's budget. Without one, each would plan with the memory of the whole machine.
MEMORY_BYTES = 2 << 30
START_SECONDS = 120
MOVE_SECONDS = 1800

Json = dict[str, Any]


class GrownCluster:
    """Six nodes, each in its own network namespace. `namespaces.make_bridge` must have been called."""

    def __init__(self, distribution: pathlib.Path, directory: pathlib.Path) -> None:
        self._program = distribution / "bin" / "lattice"
        self._directory = directory
        self._hosts: dict[str, namespaces.Host] = {}
        self._servers: list[node_process.NodeProcess] = []

    def start(self) -> None:
        """Returns when all groups can take tenants."""
        shutil.rmtree(self._directory, ignore_errors=True)
        for number, node in enumerate(NODES, start=1):
            self._hosts[node] = namespaces.Host(number)
        for node in NODES:
            self._launch(node)
        self._await_all("groups", "ready", 1)
        for node in NODES[len(FOUNDERS):]:
            self.admin("node/add", id=node, raft_address=self._raft_address(node))
        self._await_all("nodes", "reachable", len(NODES))
        for group, nodes in list(GROUPS.items())[1:]:
            self.admin("group/create", name=group, nodes=nodes)
        self._await_all("groups", "ready", len(GROUPS))

    def stop(self, keep: bool) -> None:
        node_process.stop(self._servers)
        for host in self._hosts.values():
            host.close()
        self._servers, self._hosts = [], {}
        if not keep:
            shutil.rmtree(self._directory, ignore_errors=True)

    def endpoints(self, nodes: tuple[str, ...] = NODES) -> list[str]:
        return [f"{self._hosts[node].address}:{CLIENT_PORT}" for node in nodes]

    def pids(self) -> list[int]:
        return [server.pid() for server in self._servers]

    def admin(self, call: str, **request: object) -> Json:
        """Calls the service `Admin` on the first node, as JSON."""
        connection = http.client.HTTPConnection(self._hosts[NODES[0]].address, CLIENT_PORT, timeout=60)
        try:
            connection.request("POST", f"/v3/lattice/{call}", json.dumps(request).encode())
            response = connection.getresponse()
            body = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise clusters.ClusterError(f"{call} {request} got no response: {error}") from error
        finally:
            connection.close()
        if response.status != http.HTTPStatus.OK:
            raise clusters.ClusterError(f"{call} {request} failed: {body}")
        result: Json = json.loads(body)
        return result

    def command(self, *arguments: str) -> None:
        """Runs a command of `lattice` against the first node."""
        done = subprocess.run([self._program, *arguments, f"--endpoints=http://{self.endpoints()[0]}"],
                              capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise clusters.ClusterError(f"lattice {' '.join(arguments)} failed: {done.stderr}")

    def move(self, tenant: str, group: str) -> None:
        """Returns when the tenant has arrived, and its old group has dropped it."""
        self.admin("tenant/move", name=tenant, to=group)
        node_process.wait_until(self._servers, f"the move of {tenant} has not ended",
                                lambda: not self._document(tenant).get("move_to"), MOVE_SECONDS)
        document = self._document(tenant)
        if document["group"] != group:
            raise clusters.ClusterError(f"the move of {tenant} has failed: {document.get('move_failure')}")

    def _document(self, tenant: str) -> Json:
        document: Json = self.admin("tenant/show", name=tenant)["document"]
        return document

    def _await_all(self, kind: str, quality: str, count: int) -> None:
        """Waits until `count` of the cluster's nodes or groups have a quality."""
        def reached() -> bool:
            try:
                return sum(each.get(quality, False) for each in self.admin("cluster/show").get(kind, [])) == count
            except clusters.ClusterError:
                return False  # The first node is still starting.

        node_process.wait_until(self._servers, f"not all {kind} are {quality}", reached, START_SECONDS)

    def _launch(self, node: str) -> None:
        folder = self._directory / node
        folder.mkdir(parents=True)
        (folder / "lattice.toml").write_text(self._configuration(node), encoding="utf-8")
        command = [*self._hosts[node].prefix, str(self._program), "start", "--config", str(folder / "lattice.toml")]
        self._servers.append(node_process.NodeProcess(node, command, folder / "lattice.log", own_session=True))

    def _raft_address(self, node: str) -> str:
        return f"{self._hosts[node].address}:{RAFT_PORT}"

    def _configuration(self, node: str) -> str:
        if node in FOUNDERS:
            others = "peers = " + json.dumps([f"{peer}={self._raft_address(peer)}" for peer in FOUNDERS])
        else:
            others = "join = " + json.dumps([self._raft_address(peer) for peer in FOUNDERS])
        return f"""\
[cluster]
name = "bench"
node_id = "{node}"
raft_bind = "{self._raft_address(node)}"
insecure = true
{others}

[listeners.grpc]
bind = "{self._hosts[node].address}:{CLIENT_PORT}"
insecure = true

[paths]
data_dir = "data"
wal_dir = "wal"

[limits]
memory_bytes = {MEMORY_BYTES}

[telemetry]
json_logs = false
"""
