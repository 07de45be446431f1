package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.AuthCommand;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.lattice.proto.peer.EtcdVariant;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RequestChecks;
import io.lattice.statemachine.watch.WatchHub;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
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

    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(2);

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

    /// The identifier and the variant of a converted state.
    public record Converted(EtcdOrigin origin, EtcdVariant variant) {}

    /// Converts a snapshot of the running member in place of its files, as a trial.
    public void rehearse(Path snapshot, Path directory, List<Command> members) throws IOException {
        var _ = run(snapshot, directory, etcd.tail().applied(), members);
    }

    /// Creates the store.
    ///
    /// @param directory the directory of the store, which must not exist yet
    /// @param end the last entry to apply, which the member's log must hold
    /// @param members the commands that record the cluster's members
    /// @throws IOException if a file is damaged, or an entry cannot be applied as etcd applied it
    public Converted run(Path directory, LogPosition end, List<Command> members)
            throws IOException {
        return run(etcd.database(), directory, end, members);
    }

    private Converted run(Path database, Path directory, LogPosition end, List<Command> members)
            throws IOException {
        long bytes = Files.size(database);
        LOG.info("converting etcd's database of {} MB", bytes / 1_000_000);
        SortedMap<String, ByteString> catalog;
        try (SnapshotFile file = SnapshotFile.open(database)) {
            catalog = catalogs.read(file);
            KeyspaceRestore.ofMember(file, directory, keyspace, read -> report(read, bytes));
        }
        KeyspaceRestore.addKeyspace(directory, catalogKeyspace, catalog);
        Converted converted;
        try (StateStore store =
                StateStore.open(directory, StoreOptions.defaults(), new WatchHub(), AT_ONCE)) {
            etcd.tail().read(end.index(), entry -> replay(store, entry));
            LOG.info("applied {} writes that only etcd's log had; computing the digest", replayed);
            for (Command command : members) {
                if (apply(store, command) instanceof Outcome.Refused(Refusal refusal)) {
                    throw new IOException("etcd's list of members cannot be recorded: " + refusal);
                }
            }
            converted = identify(store, end, members, catalog);
            store.flush();
        }
        RestoredState.rewind(directory, StoreOptions.defaults(), /* keepMembers= */ true);
        return converted;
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
        Keyspace before = store.keyspaces().get(keyspace);
        if (setsPlainPassword(command.getAuth(), before.auth())) {
            throw cannotReplay(entry, "it has a password that etcd had not hashed yet");
        }
        if (command.hasLeaseGrant() && command.getLeaseGrant().getTTL() < leaseTtlMin) {
            command.getLeaseGrantBuilder().setTTL(leaseTtlMin);
        }
        if (apply(store, command.setKeyspace(keyspace).build())
                        instanceof Outcome.Refused(Refusal refusal)
                && mayHaveSucceeded(command, refusal)) {
            throw cannotReplay(
                    entry, "Lattice refuses it (" + refusal + "), but etcd may have accepted it");
        }
        // etcd 3.4 records its position only with a change of keys or users, so it may have applied
        // the entry. Leases, alarms and compactions can be repeated. But a write that etcd refused
        // could succeed here, in a later state.
        Keyspace after = store.keyspaces().get(keyspace);
        if (etcd.needsCleanStop()
                && (after.revision() != before.revision()
                        || after.auth().revision() != before.auth().revision())) {
            throw cannotReplay(
                    entry, "etcd 3.4 does not record exactly which entries it has applied");
        }
        replayed++;
    }

    private static boolean setsPlainPassword(AuthCommand command, AuthState auth) {
        AuthUserAddRequest add = command.getUserAdd();
        AuthUserChangePasswordRequest change = command.getUserChangePassword();
        return (!add.getPassword().isEmpty() && auth.user(add.getName()) == null)
                || (!change.getPassword().isEmpty() && auth.user(change.getName()) != null);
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
                "entry %d is in etcd's write-ahead log but not in its database, and cannot be applied: %s. Start etcd again, stop its clients, put any key, stop etcd with SIGTERM, and then try again"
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

    private Converted identify(
            StateStore store,
            LogPosition end,
            List<Command> members,
            SortedMap<String, ByteString> catalog) {
        MessageDigest data = SnapshotFile.sha256();
        members.forEach(command -> data.update(command.toByteArray()));
        catalog.values().forEach(document -> data.update(document.toByteArray()));
        try (ReadView view = store.view()) {
            EtcdVariant variant = EtcdVariants.split(view, keyspace, data);
            if (etcd.isBootstrapOnly()) {
                // Members that have restored one snapshot are equal in everything.
                data.update(variant.toByteArray());
            }
            return new Converted(
                    EtcdOrigin.of(etcd.clusterId(), end, data.digest(), variant), variant);
        }
    }
}
