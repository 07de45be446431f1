"""Gives each node a network namespace of its own, on a bridge that only this program and its children can reach."""

import os
import shutil
import subprocess
import sys

import clusters

# Marks the program that `enter` has started again.
ENTERED = "LATTICE_BENCH_ISOLATED"
BRIDGE = "nodes"
SUBNET = "10.214.0"


def entered() -> bool:
    return ENTERED in os.environ


def enter() -> None:
    """Starts this program again in a new network namespace. The machine's own network is never changed."""
    missing = [name for name in ("ip", "unshare", "nsenter") if not shutil.which(name)]
    if missing:
        sys.exit(f"bench: {' and '.join(missing)} not found; install iproute2 and util-linux")
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    # No proxy can be reached from there.
    variables = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    os.execvpe("unshare", ["unshare", "--net", *user, sys.executable, *sys.argv], {**variables, ENTERED: "1"})


def make_bridge() -> None:
    """Prepares the namespace that `enter` has made."""
    _ip([], "link set lo up", f"link add name {BRIDGE} type bridge", f"address add {SUBNET}.254/24 dev {BRIDGE}",
        f"link set {BRIDGE} up")


class Host:
    """One namespace on the bridge. It ends with this program and the last process in it."""

    def __init__(self, number: int) -> None:
        self.address = f"{SUBNET}.{number}"
        # cat keeps the namespace until its input ends, and its first response shows that the namespace exists.
        self._keeper = subprocess.Popen(["unshare", "--net", "cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        bufsize=0)
        assert self._keeper.stdin and self._keeper.stdout
        self._keeper.stdin.write(b"\n")
        if not self._keeper.stdout.readline():
            raise clusters.ClusterError("unshare cannot make a network namespace")
        # Put before a command, it runs the command on this host, under the same process id.
        self.prefix = ["nsenter", f"--net=/proc/{self._keeper.pid}/ns/net"]
        _ip([], f"link add name port{number} type veth peer name eth0 netns {self._keeper.pid}",
            f"link set port{number} master {BRIDGE} up")
        _ip(self.prefix, "link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up")

    def drop_packets_to(self, others: list["Host"]) -> None:
        """Silently drops what this host sends to exactly these hosts."""
        # A hardware address that nobody has makes the packets vanish without an error.
        _ip(self.prefix, "neighbour flush dev eth0 nud permanent",
            *(f"neighbour replace {other.address} lladdr 02:00:00:00:00:00 dev eth0" for other in others))

    def close(self) -> None:
        self._keeper.communicate()


def _ip(prefix: list[str], *commands: str) -> None:
    done = subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands) + "\n", capture_output=True,
                          text=True, check=False)
    if done.returncode != 0:
        raise clusters.ClusterError(f"ip failed with {'; '.join(commands)}: {done.stderr.strip()}")
