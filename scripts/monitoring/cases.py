"""Causes the condition of each alert on real nodes.

A case is a generator with three parts. The first prepares a release that has not started. The second harms it, while
n1 leads and gets five puts a second. The third ends the harm.
"""

import base64
import dataclasses
import os
import re
import resource
import shutil
from collections.abc import Callable, Generator

import clusters
import placement
from node_process import wait_until
from release import LIMIT_SECONDS, NODES, Release, repeating

Steps = Generator[None, None, None]
Play = Callable[[Release], Steps]
VICTIM = 2


@dataclasses.dataclass(frozen=True)
class Case:
    """`fires` must fire. `may_show` may fire too, or colour its tiles, because the harm has that effect as well."""

    play: Play
    fires: set[str]
    may_show: set[str]

    @property
    def name(self) -> str:
        return self.play.__name__.replace("_", "-")


CASES: list[Case] = []


def case(fires: str, may_show: str = "") -> Callable[[Play], Play]:
    def register(play: Play) -> Play:
        CASES.append(Case(play, set(fires.split()), set(may_show.split())))
        return play
    return register


def back_up(release: Release) -> None:
    (release.folder / "share").mkdir()
    release.variables |= {"LATTICE_BACKUP_TO": str(release.folder / "share/backup"), "LATTICE_BACKUP_INTERVAL": "1s"}


def take_share_away(release: Release) -> None:
    (release.folder / "share").rename(release.folder / "away")
    (release.folder / "share").touch()


def bring_share_back(release: Release) -> None:
    (release.folder / "share").unlink()
    (release.folder / "away").rename(release.folder / "share")


def start_etcd(release: Release) -> clusters.EtcdCluster:
    etcd = clusters.EtcdCluster(release.programs.tools / "etcd", release.folder / "etcd", release.port + 30, False,
                                ("e",))
    release.resources.callback(etcd.stop, False)
    etcd.start()
    return etcd


def use_control_plane(release: Release) -> clusters.EtcdCluster:
    etcd = start_etcd(release)
    documents = placement.documents(1, clusters.NODES, [release.port + 10 * node for node in NODES])
    for key, value in documents.items():
        clusters.put(etcd.endpoints[0], key, value)
    release.configure(lambda text: re.sub(r"(?m)^peers = .*$", "", text)
                      + f'[control_plane]\nmode = "clustor"\nendpoints = ["http://{etcd.endpoints[0]}"]\n')
    return etcd


def fill(release: Release, values: int) -> None:
    for number in range(values):
        release.put(0, f"large/{number}", base64.b64encode(os.urandom(75_000)).decode())


def compact(release: Release) -> None:
    release.etcdctl("compact", release.status(0)["header"]["revision"])


def damage(release: Release) -> None:
    """Overwrites a sector in the largest table of a stopped node, and lets the node read it."""
    release.etcdctl("defrag")
    release.kill(VICTIM)
    table = max((release.home(VICTIM) / "data/groups").glob("*/db/*.sst"), key=lambda file: file.stat().st_size)
    with table.open("r+b") as file:
        file.seek(table.stat().st_size // 2)
        file.write(bytes(512))
    release.launch(VICTIM)


def start_empty(release: Release) -> None:
    release.kill(VICTIM)
    for directory in ("data", "wal"):
        shutil.rmtree(release.home(VICTIM) / directory)
    release.start(VICTIM)


@case("BackupNotRestorable BackupFailing", "BackupLags")
def no_first_base(release: Release) -> Steps:
    """The backup's share is unusable before the first base."""
    back_up(release)
    release.quiet = True
    yield
    take_share_away(release)
    release.put(0)
    yield
    bring_share_back(release)


@case("BackupGap", "BackupFailing BackupLags BackupNotRestorable")
def gap(release: Release) -> Steps:
    """The history is compacted while the backup's share is away for longer than backup.hold_max."""
    back_up(release)
    release.variables["LATTICE_BACKUP_HOLD_MAX"] = "5s"
    yield
    release.lattice("backup", "now")
    take_share_away(release)
    with repeating(lambda: compact(release), 3):
        yield
    bring_share_back(release)


@case("StandbyStalled")
def standby_stops(release: Release) -> Steps:
    """`lattice backup follow` runs once, and then not again."""
    back_up(release)
    yield
    release.lattice("backup", "now")
    release.lattice("tenant", "create", "copy")
    follow = ["backup", "follow", f"--from={release.folder / 'share/backup'}", "--tenant=default", "--into=copy"]
    release.lattice(*follow, "--once")
    yield
    release.background("follow", release.programs.lattice, *follow)


@case("BackupFailing BackupLags")
def share_is_away(release: Release) -> Steps:
    """The backup's share becomes unusable."""
    back_up(release)
    yield
    release.lattice("backup", "now")
    take_share_away(release)
    yield
    bring_share_back(release)


@case("BackupNotConfigured")
def node_without_backup(release: Release) -> Steps:
    """One node is restarted without backup.to."""
    back_up(release)
    yield
    location = release.variables.pop("LATTICE_BACKUP_TO")
    release.restart(VICTIM)
    yield
    release.variables["LATTICE_BACKUP_TO"] = location
    release.restart(VICTIM)


@case("NodeDown", "ClusterDown")
def dead_node(release: Release) -> Steps:
    """One node is killed."""
    yield
    release.kill(VICTIM)
    yield
    release.start(VICTIM)


@case("NodeDown NoLeader ErrorRateHigh RevisionStalled", "ClusterDown CannotLinearize")
def no_majority(release: Release) -> Steps:
    """Two nodes are killed, and a client goes on writing."""
    yield
    release.kill(1, 2)
    with repeating(lambda: release.put(0), 0.2), repeating(lambda: release.put(0), 1.7):
        yield
    release.start(1, 2)


@case("ClusterDown")
def dead_cluster(release: Release) -> Steps:
    """All nodes are killed."""
    yield
    release.kill(*NODES)
    yield
    release.start()


@case("ClusterSplit NodeDown", "ClusterDown")
def split_cluster(release: Release) -> Steps:
    """A node loses its data, and starts without peers and without a backup, on a Raft port that no member calls."""
    config = release.home(VICTIM) / "lattice.toml"
    original = config.read_text()
    raft_port = release.port + 10 * VICTIM + 1
    yield
    config.write_text(re.sub(r"(?m)^peers = .*$", "", original).replace(f':{raft_port}"', f':{raft_port + 4}"'))
    variables = release.variables
    release.variables = {name: value for name, value in variables.items() if not name.startswith("LATTICE_BACKUP_")}
    start_empty(release)
    yield
    release.variables = variables
    config.write_text(original)
    start_empty(release)


@case("ErrorRateHigh", "NodeSick SyncSlow")
def impatient_client(release: Release) -> Steps:
    """Each fsync of every node takes 400 ms, and a client gives up on its puts after 300 ms."""
    yield
    for node in NODES:
        release.delay_fsyncs(node, 400)
    with repeating(lambda: release.etcdctl("--command-timeout=300ms", "put", "key", "value", check=False), 0.5):
        yield
    for node in NODES:
        release.delay_fsyncs(node, 0)


@case("LeaderChangesOften")
def restless_leadership(release: Release) -> Steps:
    """The leadership is moved five times."""
    yield
    for node in (1, 2, 0, 1, 0):
        release.make_leader(node)
    yield


@case("NodeSick")
def one_slow_disk(release: Release) -> Steps:
    """Each fsync of one node takes 200 ms."""
    yield
    release.delay_fsyncs(VICTIM, 200)
    yield
    release.delay_fsyncs(VICTIM, 0)


@case("SyncSlow", "NodeSick")
def all_disks_slow(release: Release) -> Steps:
    """Each fsync of every node takes 600 ms."""
    yield
    for node in NODES:
        release.delay_fsyncs(node, 600)
    yield
    for node in NODES:
        release.delay_fsyncs(node, 0)


@case("ReplicaLags NodeSick", "SyncSlow CannotLinearize")
def lagging_node(release: Release) -> Steps:
    """Each fsync of one node takes 25 s, while a client writes as fast as it can."""
    yield
    release.delay_fsyncs(VICTIM, 25_000)
    tls = release.folder / "tls"
    load = release.background(
        "load", release.programs.tools / "loadgen", f"--endpoints=127.0.0.1:{release.port}", "--op=put", "--clients=1",
        "--connections=1", "--duration=1h", f"--cacert={tls}/ca.crt", f"--cert={tls}/client.crt",
        f"--key={tls}/client.key")
    yield
    load.kill()
    release.delay_fsyncs(VICTIM, 0)


# The calls that make a node read its damaged table fail, so this case and the next may raise its error rate.
@case("StoreDamaged", "CannotLinearize ErrorRateHigh")
def damaged_store(release: Release) -> Steps:
    """A sector of a table is overwritten on a node without self-repair."""
    release.variables["LATTICE_RAFT_SELF_REPAIR"] = "false"
    yield
    fill(release, 20)
    damage(release)
    with repeating(lambda: release.call(VICTIM, "maintenance/hash", {}), 1):
        yield
        release.variables["LATTICE_RAFT_SELF_REPAIR"] = "true"
        release.restart(VICTIM)


@case("DiskFailing StoreDamaged", "CannotLinearize ErrorRateHigh")
def damaged_twice(release: Release) -> Steps:
    """A sector is overwritten, and another one after the repair."""
    yield
    fill(release, 20)
    with repeating(lambda: release.call(VICTIM, "maintenance/hash", {}), 1):
        damage(release)
        wait_until([], "the store is not repaired",
                   lambda: "lattice_store_repairs_total 1" in release.page(VICTIM, "metrics"), LIMIT_SECONDS)
        damage(release)
        yield
    start_empty(release)


@case("MemberCorrupt")
def corrupt_alarm(release: Release) -> Steps:
    """The alarm CORRUPT is raised through etcd's API."""
    release.quiet = True
    yield
    member = release.status(VICTIM)["header"]["member_id"]
    release.call(0, "maintenance/alarm", {"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": member})
    yield
    release.lattice("tenant", "disarm", "default", "--corrupt")


@case("NoSpace")
def full_tenant(release: Release) -> Steps:
    """A client writes beyond a quota of 4 MB."""
    release.variables["LATTICE_LIMITS_BACKEND_QUOTA_BYTES"] = "4000000"
    yield
    fill(release, 60)
    yield
    release.etcdctl("del", "--prefix", "large/")
    compact(release)
    release.etcdctl("defrag")
    release.etcdctl("alarm", "disarm")


@case("TenantThrottled")
def eager_client(release: Release) -> Steps:
    """A client exceeds a quota of ten requests a second."""
    release.variables["LATTICE_TENANTS_DEFAULT_QPS_LIMIT"] = "10"
    yield
    with repeating(lambda: release.put(0), 0.1):
        yield


@case("StaleRouting")
def outdated_client(release: Release) -> Steps:
    """A client sends a wrong routing epoch three times a second."""
    yield
    with repeating(lambda: release.put(0, headers={"Grpc-Metadata-lattice-routing-epoch": "99"}), 0.3):
        yield


@case("FileDescriptorsLow")
def few_descriptors(release: Release) -> Steps:
    """A node's limit on open files is lowered to little more than it uses."""
    yield
    pid = release.nodes[VICTIM].pid()
    soft, hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (len(os.listdir(f"/proc/{pid}/fd")) * 10 // 9, hard))
    yield
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (soft, hard))


@case("CertificateExpires")
def short_certificate(release: Release) -> Steps:
    """A node gets a certificate that is valid for ten days."""
    yield
    tls = release.folder / "tls"
    certificate = tls / f"n{VICTIM + 1}/server.crt"
    original = certificate.read_text()
    release.run("openssl", "x509", "-x509toreq", "-in", certificate, "-key", certificate.with_suffix(".key"),
                "-copy_extensions", "copyall", "-out", tls / "request")
    certificate.write_text(release.run("openssl", "x509", "-req", "-in", tls / "request", "-copy_extensions", "copyall",
                                       "-days", "10", "-CA", tls / "ca.crt", "-CAkey", tls / "ca.key"))
    yield
    certificate.write_text(original)


@case("DiskSpaceLow")
def filling_disk(release: Release) -> Steps:
    """Another file fills the file system of a node's data to 92 %."""
    disk = release.home(VICTIM) / "disk"
    disk.mkdir()
    release.run("mount", "-t", "tmpfs", "-o", "size=400m", "tmpfs", disk)
    release.resources.callback(release.run, "umount", "--lazy", disk)
    (disk / "data").mkdir()
    (release.home(VICTIM) / "data").symlink_to(disk / "data")
    yield
    release.run("fallocate", "--length=368M", disk / "filler")
    yield
    (disk / "filler").unlink()


@case("ControlPlaneCacheNotFresh CannotLinearize")
def control_plane_is_away(release: Release) -> Steps:
    """The control plane is frozen."""
    etcd = use_control_plane(release)
    release.variables |= {"LATTICE_CONTROL_PLANE_CACHE_TTL_SECONDS": "10",
                          "LATTICE_CONTROL_PLANE_CACHE_GRACE_MS": "5000"}
    yield
    release.run("kill", "-STOP", str(etcd.pids()[0]))
    yield
    release.run("kill", "-CONT", str(etcd.pids()[0]))


@case("ManifestRefused")
def bad_manifest(release: Release) -> Steps:
    """A document in the control plane is overwritten with text."""
    etcd = use_control_plane(release)
    yield
    clusters.put(etcd.endpoints[0], f"{placement.PREFIX}tenants/default", "not JSON")
    yield
    clusters.put(etcd.endpoints[0], f"{placement.PREFIX}tenants/default", '{"routingEpoch": 1, "group": "g1"}')


@case("AdoptionFailing")
def followed_etcd_is_away(release: Release) -> Steps:
    """The etcd that a tenant follows is frozen."""
    etcd = start_etcd(release)
    clusters.put(etcd.endpoints[0], "key", "value")
    release.variables["LATTICE_ADMIN_IDENTITIES"] = "client"
    release.configure(lambda text: text + f'[sources.old]\nendpoints = ["http://{etcd.endpoints[0]}"]\n')
    yield
    release.lattice("tenant", "create", "copy")
    release.lattice("adopt", "start", "old", "--tenant=copy")
    release.run("kill", "-STOP", str(etcd.pids()[0]))
    yield
    release.run("kill", "-CONT", str(etcd.pids()[0]))
