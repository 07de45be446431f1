"""Starts, watches and stops the process of a node of Lattice or etcd."""

import pathlib
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence

STOP_SECONDS = 20


class ClusterError(Exception):
    """A cluster can't be started or measured; the text says why."""


class NodeProcess:
    """A server that runs from the moment of its creation. As a context manager, it is stopped on exit."""

    def __init__(self, name: str, command: Sequence[str | pathlib.Path], log: pathlib.Path,
                 environment: Mapping[str, str] | None = None, *, own_session: bool = False) -> None:
        """Appends the output to `log`. Servers that are compared need `own_session`; see `clusters.shared_sessions`."""
        self._name = name
        self._command = command
        self._log = log
        self._environment = environment
        self._own_session = own_session
        self.start()

    def __enter__(self) -> "NodeProcess":
        return self

    def __exit__(self, *_: object) -> None:
        stop([self])

    def start(self) -> None:
        """Starts the process, which is needed only after `kill`."""
        with self._log.open("ab") as log:
            self._process = subprocess.Popen(self._command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                             env=self._environment, start_new_session=self._own_session)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def require_running(self) -> None:
        if (status := self._process.poll()) is not None:
            raise ClusterError(f"{self._name} ended with status {status}; see {self._log}")

    def pid(self) -> int:
        """Raises ClusterError if the process has ended."""
        self.require_running()
        return self._process.pid


def stop(nodes: Sequence[NodeProcess]) -> None:
    """Asks the nodes to stop together, and kills those that take too long."""
    for node in nodes:
        node._process.terminate()
    for node in nodes:
        try:
            node._process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            node.kill()


def wait_until(nodes: Sequence[NodeProcess], failure: str, condition: Callable[[], object], seconds: float,
               poll_seconds: float = 0.1) -> None:
    """Polls a condition. Raises ClusterError as soon as a node has ended, or with `failure` when the time is over."""
    deadline = time.monotonic() + seconds
    while not condition():
        for node in nodes:
            node.require_running()
        if time.monotonic() > deadline:
            raise ClusterError(f"{failure} after {seconds:.0f} s")
        time.sleep(poll_seconds)
