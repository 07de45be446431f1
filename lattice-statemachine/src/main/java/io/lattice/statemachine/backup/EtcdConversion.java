package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.query.DataHash;
import io.lattice.statemachine.query.DataPart;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RequestChecks;
import io.lattice.statemachine.watch.WatchHub;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Builds a Lattice store from the files of a stopped etcd member. It copies the database, and then
/// applies the entries that only the write-ahead log has.
///
/// The members' databases end at different entries. The resulting store must not depend on that,
/// so large deletions are written at once, and every lease starts with its full TTL.
public final class EtcdConversion {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdConversion.class);

    /// From etcd 3.5 on, the database records exactly which entries it has applied.
    private static final int MINOR_VERSION_MIN = 5;

    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final int DIGEST_BYTES = 8;
    private static final SweepLimits AT_ONCE =
            new SweepLimits(Integer.MAX_VALUE, SweepLimits.DEFAULT.step(), Integer.MAX_VALUE);

    private final EtcdDirectory etcd;
    private final int keyspace;
    private final long leaseTtlMin;
    private final int catalogKeyspace;
    private final CatalogReader catalogs;
    private long reportedNanos = System.nanoTime();
    private long copiedBytes;
    private long replayed;

    /// Selects and validates the documents of a catalog that a database has from a snapshot of Lattice.
    @FunctionalInterface
    public interface CatalogReader {
        SortedMap<String, ByteString> read(SnapshotFile file) throws IOException;
    }

    /// Creates the conversion of one member.
    ///
    /// @param leaseTtlMin the TTL in seconds to which etcd raises shorter ones
    public EtcdConversion(
            EtcdDirectory etcd,
            int keyspace,
            long leaseTtlMin,
            int catalogKeyspace,
            CatalogReader catalogs) {
        this.etcd = etcd;
        this.keyspace = keyspace;
        this.leaseTtlMin = leaseTtlMin;
        this.catalogKeyspace = catalogKeyspace;
        this.catalogs = catalogs;
    }

    /// Creates the store, and returns its identifier.
    ///
    /// @param directory the directory of the store, which must not exist yet
    /// @param end the last entry to apply, which the member's log must hold
    /// @param members the commands that record the cluster's members
    /// @throws IOException if a file is damaged, or an entry cannot be applied as etcd applied it
    public EtcdOrigin run(Path directory, LogPosition end, List<Command> members)
            throws IOException {
        long bytes = Files.size(etcd.database());
        LOG.info("converting etcd's database of {} MB", bytes / 1_000_000);
        SortedMap<String, ByteString> catalog;
        try (SnapshotFile file = SnapshotFile.open(etcd.database())) {
            catalog = catalogs.read(file);
            KeyspaceRestore.ofMember(file, directory, keyspace, read -> report(read, bytes));
        }
        KeyspaceRestore.addKeyspace(directory, catalogKeyspace, catalog);
        String digest;
        try (StateStore store =
                StateStore.open(directory, StoreOptions.defaults(), new WatchHub(), AT_ONCE)) {
            etcd.tail().read(end.index(), entry -> replay(store, entry));
            LOG.info("applied {} writes that only etcd's log had; computing the digest", replayed);
            for (Command command : members) {
                if (apply(store, command) instanceof Outcome.Refused(Refusal refusal)) {
                    throw new IOException("its members cannot be recorded: " + refusal);
                }
            }
            digest = digest(store, members, catalog);
            store.flush();
        }
        RestoredState.rewind(directory, StoreOptions.defaults(), /* keepMembers= */ true);
        return new EtcdOrigin(etcd.clusterId(), end, digest);
    }

    private void report(long readBytes, long databaseBytes) {
        copiedBytes += readBytes;
        if (System.nanoTime() - reportedNanos >= REPORT_NANOS) {
            reportedNanos = System.nanoTime();
            LOG.info(
                    "converted {} MB of at most {} MB",
                    copiedBytes / 1_000_000,
                    databaseBytes / 1_000_000);
        }
    }

    private void replay(StateStore store, EtcdWal.Entry entry) throws IOException {
        Command.Builder command = EtcdRequests.command(entry).orElse(null);
        // etcd logs a grant whose TTL is too long, and rejects it only when it applies the entry.
        if (command == null
                || command.getLeaseGrant().getTTL() > RequestChecks.LEASE_TTL_SECONDS_MAX) {
            return;
        }
        if (etcd.minorVersion() < MINOR_VERSION_MIN) {
            throw cannotReplay(
                    entry, "etcd 3.4 does not record exactly which entries it has applied");
        }
        if (!command.getAuth().getUserAdd().getPassword().isEmpty()
                || !command.getAuth().getUserChangePassword().getPassword().isEmpty()) {
            throw cannotReplay(entry, "it has a password that etcd had not hashed yet");
        }
        if (command.hasLeaseGrant() && command.getLeaseGrant().getTTL() < leaseTtlMin) {
            command.getLeaseGrantBuilder().setTTL(leaseTtlMin);
        }
        if (apply(store, command.setKeyspace(keyspace).build())
                        instanceof Outcome.Refused(Refusal refusal)
                && mayHaveSucceeded(command, refusal)) {
            throw cannotReplay(
                    entry, "Lattice refuses it (" + refusal + "), and etcd may not have");
        }
        replayed++;
    }

    /// Returns whether etcd may have applied a request that Lattice refuses. Lattice has two limits
    /// that etcd lacks, and etcd checked fewer permissions in transactions before version 3.7.
    private boolean mayHaveSucceeded(Command.Builder command, Refusal refusal) {
        return refusal == Refusal.REQUEST_TOO_LARGE
                || (refusal == Refusal.NO_SPACE && command.hasAuth())
                || (refusal == Refusal.PERMISSION_DENIED
                        && command.hasTxn()
                        && etcd.minorVersion() < EtcdDirectory.MINOR_VERSION_MAX);
    }

    private static IOException cannotReplay(EtcdWal.Entry entry, String reason) {
        return new IOException(
                "entry %d is only in etcd's log and cannot be applied: %s. Start etcd again, and stop it with SIGTERM while no client writes"
                        .formatted(entry.index(), reason));
    }

    private static Outcome apply(StateStore store, Command command) {
        CommandBatch batch =
                CommandBatch.newBuilder()
                        .addProposals(Proposal.newBuilder().addCommands(command))
                        .build();
        LogPosition next = new LogPosition(0, store.applied().index() + 1);
        return store.apply(next, batch, _ -> true).getFirst().getFirst();
    }

    /// Returns a digest of the keys with their history, the leases, the alarms, the users and roles,
    /// the members and the catalog.
    private String digest(
            StateStore store, List<Command> members, SortedMap<String, ByteString> catalog) {
        MessageDigest digest = SnapshotFile.sha256();
        try (ReadView view = store.view()) {
            long revision = view.revision(keyspace);
            DataPart users = new DataPart.Users(view.auth(keyspace).revision());
            DataHash.Hashed auth =
                    DataHash.beginning(
                            view,
                            keyspace,
                            revision,
                            users,
                            true,
                            Integer.MAX_VALUE,
                            Long.MAX_VALUE);
            digest.update(
                    ByteBuffer.allocate(4 * Long.BYTES)
                            .putLong(new QueryExecutor(view).hash(keyspace, () -> false).getHash())
                            .putLong(revision)
                            .putLong(view.compactRevision(keyspace))
                            .putLong(auth.hash())
                            .array());
        }
        members.forEach(command -> digest.update(command.toByteArray()));
        catalog.values().forEach(document -> digest.update(document.toByteArray()));
        return HexFormat.of().formatHex(digest.digest(), 0, DIGEST_BYTES);
    }
}
