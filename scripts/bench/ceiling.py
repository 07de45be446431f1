"""Estimates the most writes that one Raft group could take if each of its threads had a processor to itself."""

import collections
import pathlib
import re
from collections.abc import Mapping, Sequence

import processes

# The threads that a write passes, by a pattern of their names. A connection stays on one event loop, so the busiest
# loop of each port counts too.
ROLES = {
    "StateMachineUpdater": "Apply thread",
    "SegmentedRaftLogWorker": "Log writer",
    "lattice-proposer": "Proposer",
    "grpc-default-worker-ELG": "Event loop of the Raft port",
    "lattice-client-port": "Event loop of the client port",
    "lattice-compactor": "Compactor of the history",
    "rocksdb:high": "RocksDB's flush",
}

# The CPU time in nanoseconds, by the thread's folder in /proc.
Sample = dict[pathlib.Path, int]


def sample(pids: Sequence[int]) -> Sample:
    found = {}
    for pid in pids:
        for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
            try:
                found[thread] = int((thread / "schedstat").read_text().split()[0])
            except OSError:
                continue  # The thread has ended.
    return found


def busiest(jcmd: pathlib.Path | str | None, pids: Sequence[int], before: Sample) -> dict[str, int]:
    """Returns for each role the most nanoseconds that one thread of any node has used since a sample."""
    after = sample(pids)
    names = {thread: name for pid in pids for thread, name in processes.names_by_thread(jcmd, pid).items()}
    most: dict[str, int] = collections.defaultdict(int)
    for thread, nanos in after.items():
        if match := re.search("|".join(ROLES), names.get(int(thread.name), "")):
            most[ROLES[match[0]]] = max(most[ROLES[match[0]]], nanos - before.get(thread, 0))
    return most


def table(micros_per_write: Mapping[str, float]) -> str:
    lines = ["| Thread | CPU per write | Estimated ceiling |", "|---|--:|--:|"]
    lines += [f"| {role} | {micros:.1f} µs | {round(1e6 / micros, -3):,.0f} writes/s |"
              for role, micros in sorted(micros_per_write.items(), key=lambda row: -row[1]) if micros > 0]
    return "\n".join(lines)
