"""What the figures depend on besides the programs: processor, kernel, disk."""

import os
import pathlib
import platform
import statistics
import tempfile
import time


def facts(directory) -> dict[str, object]:
    """Facts about this machine and about the disk that holds the directory."""
    return {
        "processor": _processor(),
        "cores": len(os.sched_getaffinity(0)),
        "memory_gib": round(os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30, 1),
        "kernel": platform.release(),
        "fsync_p50_us": round(_fsync_micros(directory)),
    }


def describe(known: dict[str, object]) -> str:
    """Two sentences about these `facts`, to which `stolen_percent` was added."""
    return (f"{known['cores']} processors of {known['processor']}, shared with the load generator. An fsync takes "
            f"{known['fsync_p50_us']} µs, and the host took {known['stolen_percent']} % of the time.")


def ticks() -> tuple[int, int]:
    """The processors' time so far, and how much of it a virtual machine's host gave to others."""
    times = [int(part) for part in pathlib.Path("/proc/stat").read_text(encoding="utf-8").split()[1:9]]
    return sum(times), times[-1]


def stolen_percent(since: tuple[int, int]) -> float:
    """Of the time since these `ticks`. Latencies of both sides grow with it."""
    passed, stolen = (now - then for now, then in zip(ticks(), since))
    return round(100 * stolen / passed, 1)


def _processor():
    for line in pathlib.Path("/proc/cpuinfo").read_text(encoding="utf-8").splitlines():
        if line.startswith("model name"):
            return line.split(":", 1)[1].strip()
    return platform.machine()


def _fsync_micros(directory, rounds=200):
    """Median time of appending 4 KiB and making it durable: the floor of any write's latency."""
    times = []
    with tempfile.NamedTemporaryFile(dir=directory) as file:
        for _ in range(rounds):
            start = time.perf_counter()
            os.write(file.fileno(), b"x" * 4096)
            os.fdatasync(file.fileno())
            times.append(time.perf_counter() - start)
    return statistics.median(times) * 1e6
