"""What a server process holds and uses."""

import collections
import os
import pathlib
import re
import shutil
import subprocess
import time

# A JVM with thousands of threads on a busy machine takes its time.
ANSWER_SECONDS = 120
# Keeps the threads of Java's compilers, whose time could not be told apart once they have ended.
LASTING_COMPILERS = "-XX:-UseDynamicNumberOfCompilerThreads"


def cpu_seconds(pid: int) -> float:
    """The CPU time of a process so far, threads that ended included, in the kernel's resolution of its scheduler.

    The clock is that of clock_getcpuclockid(3), for which Python has no function: the id's complement, shifted over the
    clock's kind.
    """
    return time.clock_gettime(~pid << 3 | 2)


def compiler_seconds(pid: int) -> float:
    """Returns the CPU time of Java's compilers."""
    compilers = [thread for thread, name in names_by_thread(None, pid).items() if "CompilerThre" in name]
    return sum(int(_text(pid, f"task/{thread}/schedstat").split()[0]) for thread in compilers) / 1e9


class Usage:
    """The CPU time that some processes have taken since this object was made."""

    def __init__(self, pids: list[int]) -> None:
        self._pids = pids
        self._seconds = sum(map(cpu_seconds, pids))
        self._compiling = sum(map(compiler_seconds, pids))

    def seconds(self) -> float:
        return sum(map(cpu_seconds, self._pids)) - self._seconds

    def compiler_share(self) -> float:
        return (sum(map(compiler_seconds, self._pids)) - self._compiling) / self.seconds()


def holdings(pid: int) -> dict[str, int]:
    """Resident memory in bytes (of that, what isn't backed by files), threads, open files."""
    status = dict(line.split(":", 1) for line in _text(pid, "status").splitlines())
    return {
        "rss_bytes": _kib(status["VmRSS"]),
        "rss_anonymous_bytes": _kib(status["RssAnon"]),
        "threads": int(status["Threads"]),
        "open_files": len(os.listdir(f"/proc/{pid}/fd")),
    }


def peak_resident_bytes(pid: int) -> int:
    """The most resident memory that a process ever had."""
    return _kib(_text(pid, "status").split("VmHWM:")[1])


def find_jcmd(distribution: pathlib.Path) -> pathlib.Path | str | None:
    """The Java runtime's tool that talks to a running JVM, or None."""
    own = distribution / "runtime" / "bin" / "jcmd"
    return own if own.exists() else shutil.which("jcmd")


def collect_garbage(jcmd: pathlib.Path | str, pid: int) -> dict[str, int]:
    """Makes a JVM collect all its garbage; returns the bytes of its heap that are in use then and those it has committed."""
    _ask(jcmd, pid, "GC.run")
    return heap(_ask(jcmd, pid, "GC.heap_info"))


def heap(info):
    """From the answer of GC.heap_info. The serial collector has one line for each generation."""
    committed, used = zip(*re.findall(r"(?:committed|total) (\d+)K, used (\d+)K", info))
    return {"heap_used_bytes": sum(map(int, used)) * 1024, "heap_committed_bytes": sum(map(int, committed)) * 1024}


def thread_names(jcmd, pid):
    """{name with numbers replaced: how many}."""
    return dict(collections.Counter(map(pattern_of, names_by_thread(jcmd, pid).values())))


def names_by_thread(jcmd: pathlib.Path | str | None, pid: int) -> dict[int, str]:
    """The kernel cuts names off after 15 characters; a JVM knows those of its own threads whole."""
    whole = whole_names(_ask(jcmd, pid, "Thread.print")) if jcmd else {}
    names = {}
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        try:
            name = (thread / "comm").read_text(encoding="utf-8").strip()
        except OSError:
            continue  # ended meanwhile
        names[int(thread.name)] = whole.get(int(thread.name), name)
    return names


def whole_names(dump):
    """{thread's id: name} from a thread dump."""
    return {int(thread): name for name, thread in re.findall(r'^"(.*)" .*\bnid=(\d+)', dump, re.MULTILINE)}


def pattern_of(name):
    """The name of a thread without what tells it from others of its kind."""
    # A node is named by its id, a tilde and a number in hexadecimal.
    name = re.sub(r"\b[\w.-]+~[0-9a-f]+", "node", name)
    return re.sub(r"\d+", "N", re.sub(r"group-[0-9A-F]{12}", "group-N", name))


def _ask(jcmd, pid, question):
    return subprocess.run([jcmd, str(pid), question], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, check=True,
                          timeout=ANSWER_SECONDS).stdout


def _text(pid, file):
    return pathlib.Path(f"/proc/{pid}/{file}").read_text(encoding="utf-8")


def _kib(text):
    return int(text.split()[0]) * 1024
