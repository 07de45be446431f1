"""What the clients and operators of a healthy cluster do all day. None of it may raise an alert."""

import collections
import time

from node_process import ClusterError
from release import NODES, UNREACHED, Release, encoded

USER = "--user=root:secret"
CODES = {"an expired token": 16, "an expired lease": 5, "a compacted revision": 11, "a refused transaction": 3}


class UntidyUse:
    """Each call of `step` makes one round of requests, and does the maintenance that is due."""

    def __init__(self, release: Release, maintenance_seconds: float) -> None:
        self._release = release
        self._pause = maintenance_seconds
        self._due = time.monotonic() + maintenance_seconds / 2
        self._rounds = 0
        self._tokens = dict.fromkeys(NODES, "")
        self._lease = "0"
        self.counts: collections.Counter[str] = collections.Counter()
        release.variables |= {"LATTICE_AUTH_TOKEN_TTL_SECONDS": "2", "LATTICE_AUTH_BCRYPT_COST": "4",
                              "LATTICE_BACKUP_TO": str(release.folder / "backup")}
        release.start()
        for command in ("user add root:secret", "user grant-role root root", "auth enable"):
            release.etcdctl(*command.split())

    def _call(self, node: int, path: str, request: dict[str, object]) -> dict[str, str]:
        """Logs in again if the token has expired, as etcd's clients do."""
        code, response = self._release.call(node, path, request, {"Authorization": self._tokens[node]})
        self.counts.update(name for name, known in CODES.items() if code == known and self._tokens[node])
        if code == CODES["an expired token"] or not self._tokens[node]:
            login = self._release.call(node, "auth/authenticate", {"name": "root", "password": "secret"})[1]
            self._tokens[node] = login["token"]
            return self._call(node, path, request)
        if code == UNREACHED:
            raise ClusterError(f"{path}: {response}")
        return dict(response)

    def step(self) -> None:
        # A node's token rests for some seconds, and expires meanwhile.
        node, key = self._rounds // 3 % len(NODES), encoded("key")
        self._rounds += 1
        self._call(node, "kv/put", {"key": key, "lease": self._lease})
        if self._rounds % 6 == 0:
            self._lease = self._call(node, "lease/grant", {"TTL": 2})["ID"]
        self._call(node, "kv/put", {"key": key})
        self._call(node, "kv/range", {"key": key, "revision": 2})
        self._call(node, "kv/txn", {"success": [{"request_put": {"key": key}}] * 2})
        if time.monotonic() > self._due:
            self._maintain()
            self._due = time.monotonic() + self._pause

    def _maintain(self) -> None:
        release = self._release
        revision = release.etcdctl(USER, "put", "key", "v", "-w", "fields").split('"Revision" : ')[1].split()[0]
        release.etcdctl(USER, "compact", revision)
        # This fails, because the revision is compacted.
        release.etcdctl(USER, "watch", "key", "--rev=2", check=False)
        release.etcdctl(USER, "defrag")
        for node in NODES:
            release.restart(node)
        self.counts["a compaction, a compacted watch, a defragmentation and a rolling restart"] += 1

    def require_everything(self) -> None:
        if len(self.counts) <= len(CODES):
            raise ClusterError(f"the ordinary use has had only {dict(self.counts)}")
