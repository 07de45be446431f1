package io.lattice.it.broken;

import java.util.List;
import java.util.Locale;

/// What can be wrong with a node.
enum Defect {
    /// Writes are answered though the log isn't synced.
    UNSYNCED_LOG(
            new Detour(
                    "org.apache.ratis.server.raftlog.segmented.BufferedWriteChannel",
                    "FileChannel.force",
                    "forceNothing")),

    /// A leader takes its own word for it that it leads.
    STALE_READ(
            new Detour("io.lattice.raft.read.LeaderInquiry", "Voters.isMajority", "confirmAlone")),

    /// A watch stream now and then lacks an event.
    DROPPED_EVENT(
            new Detour(
                    "io.lattice.statemachine.watch.WatchHub", "Subscriber.offer", "offerMostly")),

    /// A watch stream now and then has an event twice.
    DOUBLED_EVENT(
            new Detour("io.lattice.statemachine.watch.WatchHub", "Subscriber.offer", "offerTwice")),

    /// Each node counts the time of leases by itself.
    OWN_LEASE_CLOCK(
            new Detour(
                    "io.lattice.statemachine.lease.Lessor",
                    "LeaseTick.getElapsedMs",
                    "elapsedHere")),

    /// A lease ends and leaves its keys.
    KEYS_WITHOUT_LEASE(
            new Detour(
                    "io.lattice.statemachine.lease.Lessor",
                    "LeaseKeys.deleteAll",
                    "deleteNothing")),

    /// One node now and then stores something else than the others.
    DIFFERENT_REPLICA(
            new Detour(
                    "io.lattice.statemachine.txn.KeyOperations", "WriteTxn.put", "putDifferently")),

    /// A node that was sent a snapshot loses what comes right behind it.
    LOST_TAIL(
            new Detour(
                    "io.lattice.statemachine.raft.LatticeStateMachine",
                    "ApplyListener.snapshotInstalled",
                    "noteSnapshot"),
            new Detour(
                    "io.lattice.statemachine.raft.LatticeStateMachine",
                    "StateStore.apply",
                    "applyWithoutTail")),

    /// A new member becomes a voter before it has the data. After a restart it does not vote until its
    /// own log names it as a voter.
    EARLY_VOTER(
            new Detour("io.lattice.raft.member.Promotions", "Leadership.hasStored", "assumeStored"),
            new Detour("io.lattice.raft.ratis.RatisCalls", "MemberRoles.follow", "followNoLeader")),

    /// A promoted learner deletes its log and its store, and joins again.
    PROMOTION_DELETES(
            new Detour(
                    "io.lattice.server.node.HostedGroups", "HostedGroup.hasLeader", "denyLeader"),
            new Detour(
                    "io.lattice.server.node.HostedGroups",
                    "GroupMember.askWhetherGone",
                    "goneIfPromoted"),
            new Detour(
                    "io.lattice.server.node.HostedGroups", "RaftHost.release", "deleteIfPromoted")),

    /// The first request of a snapshot transfer carries the members, and a follower adopts them however late it arrives.
    LATE_SNAPSHOT_REQUEST(
            new Detour(
                    "io.lattice.raft.ratis.SnapshotSender",
                    "RaftProtos$InstallSnapshotRequestProto$SnapshotChunkProto$Builder.getDone",
                    "isFirstOrLast"),
            new Detour(
                    "io.lattice.statemachine.raft.SnapshotReceiver",
                    "RaftProtos$InstallSnapshotRequestProto$Builder.clearLastRaftConfigurationLogEntryProto",
                    "keepFirstConfiguration")),

    /// The compactor drops history that the backup still holds.
    UNHELD_COMPACTION(
            new Detour(
                    "io.lattice.statemachine.mvcc.StoreMetadata",
                    "Keyspace.releasedRevision",
                    "ignoreHold")),

    /// A large deletion that is already compacted leaves no history, although the backup holds it.
    UNHELD_SWEEP(
            new Detour(
                    "io.lattice.statemachine.mvcc.SweepStep",
                    "Keyspace.releasedRevision",
                    "ignoreHold")),

    /// A group applies the commands of a tenant that is frozen or has moved away.
    UNFENCED_WRITES(
            new Detour(
                    "io.lattice.statemachine.apply.CommandApplier",
                    "ResidenceOperations.fence",
                    "refuseNothing")),

    /// A group serves the reads and streams of a tenant that has moved away or has not arrived.
    UNFENCED_READS(
            new Detour("io.lattice.gateway.routing.TenantFence", "Route.leadsTo", "leadAnywhere"),
            new Detour(
                    "io.lattice.gateway.routing.TenantFence$FencedCall",
                    "Route.leadsTo",
                    "leadAnywhere"),
            new Detour(
                    "io.lattice.statemachine.query.QueryExecutor",
                    "Keyspace.isResident",
                    "assumeResident")),

    /// The compactor drops history that a move has not copied yet. The mover does not compare its
    /// first pass either, because a difference there would cancel the move before it does harm.
    UNHELD_MOVE(
            new Detour(
                    "io.lattice.statemachine.keyspace.Keyspace", "Move.getRunning", "ignoreMove"),
            new Detour(
                    "io.lattice.statemachine.move.MoveTurn", "MoveTurn.compare", "compareNothing")),

    /// Nodes call and serve the nodes of any life of their cluster.
    ANY_LIFE(new Detour("io.lattice.raft.ClusterLife", "ClusterLife.isSame", "assumeSameLife")),

    /// A cluster writes to a backup's location without owning it.
    UNOWNED_LOCATION(
            new Detour(
                    "io.lattice.server.backup.shipping.TenantShipper",
                    "Ownership.require",
                    "assumeOwned")),

    /// A new tenant gets no id, so it is known only by its name.
    NO_TENANT_ID(
            new Detour(
                    "io.lattice.server.placement.TenantCreation", "TenantCreation.id", "giveNoId")),

    /// An identity that was taken off has the rights of one that was never listed.
    NO_REVOCATION(
            new Detour(
                    "io.lattice.gateway.admission.Rights", "AccessRules.revoked", "revokeNobody")),

    /// A tenant switches from an etcd without fencing it.
    UNFENCED_ETCD(
            new Detour(
                    "io.lattice.server.adoption.Switchover", "SourceFence.raise", "raiseNoFence")),

    /// The log writer goes on after a failed task, if Ratis thinks that harmless.
    IGNORED_LOG_FAILURE(
            new Detour(
                    "org.apache.ratis.server.raftlog.segmented.LogTasks",
                    "DiskFailure.report",
                    "ignoreFailure")),

    /// A term file whose write has failed replaces the good one.
    TORN_TERM_FILE(
            new Detour(
                    "org.apache.ratis.server.storage.MetaFiles",
                    "AtomicFileOutputStream.abort",
                    "closeInstead"));

    private final List<Detour> detours;

    Defect(Detour... detours) {
        this.detours = List.of(detours);
    }

    List<Detour> detours() {
        return detours;
    }

    /// The name on the command line: `stale-read`.
    String title() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
