"""The maintenance that an etcd gets in an ordinary night. A step that fails raises an exception."""

import base64
import json
import pathlib
import subprocess
import sys
import urllib.request

import clusters

PREFIX = "/night/"
KEYS = 100_000
KEYS_PER_TXN = 100


def prepare(etcd: clusters.EtcdCluster) -> None:
    """Writes the keys that the night deletes."""
    for first in range(0, KEYS, KEYS_PER_TXN):
        puts = [{"request_put": {"key": base64.b64encode(f"{PREFIX}{number:040}".encode()).decode()}}
                for number in range(first, first + KEYS_PER_TXN)]
        with urllib.request.urlopen(f"http://{etcd.endpoints[0]}/v3/kv/txn", json.dumps({"success": puts}).encode(),
                                    timeout=30) as response:
            response.read()


def play(etcd: clusters.EtcdCluster, tools: pathlib.Path, folder: pathlib.Path) -> None:
    """Compacts, defragments, saves, upgrades to 3.6, and deletes many keys."""

    def etcdctl(*words: str) -> str:
        print("night: etcdctl", *words, file=sys.stderr)
        return subprocess.run([tools / "etcdctl", f"--endpoints={etcd.endpoints[0]}", "--command-timeout=120s", *words],
                              stdout=subprocess.PIPE, text=True, check=True).stdout

    revision = json.loads(etcdctl("get", "none", "--write-out=json"))["header"]["revision"]
    etcdctl("compact", "--physical", str(revision))
    etcdctl("defrag", "--cluster")
    etcdctl("snapshot", "save", str(folder / "night.db"))
    (folder / "night.db").unlink()
    etcd.upgrade(tools / "etcd-3.6")
    deleted = int(etcdctl("del", "--prefix", PREFIX))
    alarms = etcdctl("alarm", "list")
    if deleted != KEYS or alarms:
        raise clusters.ClusterError(f"etcd has deleted {deleted} of {KEYS} keys, and has the alarms {alarms!r}")
