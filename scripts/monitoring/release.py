"""A cluster of three nodes that is named as the Helm chart would name the release kv, and a client of it."""

import base64
import contextlib
import dataclasses
import json
import os
import pathlib
import re
import ssl
import subprocess
import threading
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import clusters
import node_process
from node_process import ClusterError, NodeProcess

NODES = range(3)
LIMIT_SECONDS = 120
UNREACHED = -1


@dataclasses.dataclass(frozen=True)
class Programs:
    lattice: pathlib.Path
    tools: pathlib.Path


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Release:
    """The files exist from the beginning. `start` runs the nodes, and leaving `resources` stops them."""

    def __init__(self, programs: Programs, folder: pathlib.Path, port: int, secured: bool = True) -> None:
        self.programs, self.folder, self.port = programs, folder, port
        self.resources = contextlib.ExitStack()
        self.variables = {"LATTICE_JAVA_OPTS": "-XX:TieredStopAtLevel=1", "LATTICE_CLUSTER_NAME": "kv"}
        # Whether the trial leaves out its own puts.
        self.quiet = False
        self.nodes: dict[int, NodeProcess] = {}
        self._environment = dict(os.environ)
        self.run(programs.lattice, "init", "--dev", folder, f"--base-port={port}", *([] if secured else ["--insecure"]))
        exports = re.findall(r"export (\w+)='?([^'\n]*)", (folder / "etcdctl.env").read_text())
        self._environment.update(exports)
        self.urls = self._environment["ETCDCTL_ENDPOINTS"].split(",")
        self._tls = ssl.create_default_context(cafile=folder / "tls/ca.crt") if secured else None
        if self._tls:
            self._tls.load_cert_chain(folder / "tls/client.crt", folder / "tls/client.key")
        self.resources.callback(lambda: self.kill(*self.nodes))

    def targets(self) -> dict[str, str]:
        return {f"kv-{node}": f"127.0.0.1:{self.port + 10 * node + 2}" for node in NODES}

    def home(self, node: int) -> pathlib.Path:
        return self.folder / f"n{node + 1}"

    def configure(self, change: Callable[[str], str]) -> None:
        for node in NODES:
            config = self.home(node) / "lattice.toml"
            config.write_text(change(config.read_text()))

    def launch(self, node: int) -> None:
        """Runs a node with the present variables."""
        home = self.home(node)
        self.nodes[node] = NodeProcess(
            f"n{node + 1}", [self.programs.tools / "slow_fsync", home / "delay", self.programs.lattice, "start",
                             "--config", home / "lattice.toml"], home / "log", {**os.environ, **self.variables})

    def start(self, *nodes: int) -> None:
        """Runs some nodes, or all, and waits until they are ready."""
        started = nodes or NODES
        for node in started:
            self.launch(node)
        node_process.wait_until([self.nodes[node] for node in started], "the nodes are not ready",
                                lambda: all(self.page(node, "readyz") for node in started), LIMIT_SECONDS)

    def page(self, node: int, path: str) -> str:
        """Returns a page of the metrics port, or nothing unless its status is 200."""
        return clusters.text_of(f"http://{self.targets()[f'kv-{node}']}/{path}")

    def kill(self, *nodes: int) -> None:
        for node in nodes:
            self.nodes[node].kill()

    def restart(self, node: int) -> None:
        node_process.stop([self.nodes[node]])
        self.start(node)

    def delay_fsyncs(self, node: int, ms: int) -> None:
        (self.home(node) / "delay").write_text(str(ms))

    def run(self, *command: str | pathlib.Path, check: bool = True) -> str:
        done = subprocess.run(command, env=self._environment, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              check=False, timeout=LIMIT_SECONDS)
        if check and done.returncode != 0:
            raise ClusterError(f"{' '.join(map(str, command))}: {done.stderr.strip()}")
        return done.stdout

    def lattice(self, *arguments: str | pathlib.Path) -> str:
        return self.run(self.programs.lattice, *arguments)

    def etcdctl(self, *arguments: str, check: bool = True) -> str:
        return self.run(self.programs.tools / "etcdctl", *arguments, check=check)

    def background(self, name: str, *command: str | pathlib.Path) -> NodeProcess:
        return self.resources.enter_context(NodeProcess(name, command, self.folder / f"{name}.log", self._environment))

    def call(self, node: int, path: str, request: Mapping[str, object],
             headers: Mapping[str, str] | None = None) -> tuple[int, Any]:
        """Calls the JSON gateway, and returns the gRPC code, or UNREACHED, and the response."""
        asked = urllib.request.Request(f"{self.urls[node]}/v3/{path}", json.dumps(request).encode(),
                                       dict(headers or {}))
        try:
            with urllib.request.urlopen(asked, timeout=10, context=self._tls) as response:
                return 0, json.load(response)
        except urllib.error.HTTPError as error:
            refusal = json.load(error)
            return int(refusal["code"]), refusal
        except OSError as error:
            return UNREACHED, str(error)

    def put(self, node: int, key: str = "key", value: str = "", headers: Mapping[str, str] | None = None) -> int:
        return self.call(node, "kv/put", {"key": encoded(key), "value": encoded(value)}, headers)[0]

    def status(self, node: int) -> Any:
        return self.call(node, "maintenance/status", {})[1]

    def make_leader(self, node: int) -> None:
        def leads() -> bool:
            own = self.status(node)["header"]["member_id"]
            for other in NODES:
                self.call(other, "maintenance/transfer-leadership", {"targetID": own})
            return bool(self.status(node).get("leader") == own)

        node_process.wait_until([], f"n{node + 1} does not lead", leads, LIMIT_SECONDS, 1)


@contextlib.contextmanager
def repeating(action: Callable[[], object], pause_seconds: float) -> Iterator[None]:
    """Repeats an action on a thread, and raises its failure at the end."""
    over = threading.Event()
    failures: list[Exception] = []

    def repeat() -> None:
        try:
            while not over.wait(pause_seconds):
                action()
        except Exception as failure:
            failures.append(failure)

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()
    if failures:
        raise failures[0]
