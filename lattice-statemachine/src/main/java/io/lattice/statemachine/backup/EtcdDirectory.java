package io.lattice.statemachine.backup;

import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.storage.KeyCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What the database and the write-ahead log of a stopped etcd member say about the member, its
/// cluster and its log. Reading them changes nothing.
public final class EtcdDirectory {
    /// The minor version of the newest etcd 3 whose files are understood.
    static final int MINOR_VERSION_MAX = 7;

    /// The minor version of the last etcd 3 that keeps the members in its v2 store.
    private static final int MINOR_VERSION_WITH_V2 = 5;

    /// From etcd 3.5 on, the database records exactly which entries it has applied.
    private static final int MINOR_VERSION_EXACT = 5;

    private static final int LIVE_READS_MAX = 5;

    /// The term of the entries with which etcd and etcdutl create a log. Every leader has a higher one.
    private static final long BOOTSTRAP_TERM = 1;

    private final Path database;
    private final EtcdLogTail tail;
    private final List<EtcdMember> members;
    private final int minorVersion;
    private boolean changesMembers;

    private EtcdDirectory(SnapshotFile file, EtcdWal log) throws IOException {
        this.database = file.path();
        this.minorVersion = minorVersion(file);
        byte[] term = file.value(EtcdSchema.META, EtcdSchema.TERM);
        this.tail =
                EtcdLogTail.of(
                        log,
                        new LogPosition(
                                term.length == Long.BYTES ? KeyCodec.getLong(term, 0) : 0,
                                file.meta().consistentIndex()));
        EtcdV2Snapshot v2 = v2Store(file);
        EtcdMembership membership = v2 == null ? new EtcdMembership(file) : new EtcdMembership(v2);
        EtcdLogTail later = v2 == null ? tail : EtcdLogTail.of(log, v2.position());
        later.read(
                end().index(),
                entry -> {
                    if (entry.isRequest() || entry.index() <= tail.committed()) {
                        membership.apply(entry);
                    } else {
                        changesMembers = true;
                    }
                });
        this.members = membership.members();
    }

    /// Returns the v2 store from which the members have to be read, or null if the database has
    /// them. The database of a restored snapshot has them in every version.
    private @Nullable EtcdV2Snapshot v2Store(SnapshotFile file) throws IOException {
        if (minorVersion > MINOR_VERSION_WITH_V2 || isBootstrapOnly()) {
            return null;
        }
        Optional<EtcdV2Snapshot> newest =
                EtcdV2Snapshot.newest(database.resolveSibling(""), file.meta().consistentIndex());
        return newest.isEmpty()
                ? EtcdV2Snapshot.EMPTY
                : newest.filter(it -> !it.children("members").isEmpty()).orElse(null);
    }

    /// Reads a member's files.
    ///
    /// @param database the file `member/snap/db`
    /// @param logDirectory the directory of the write-ahead log
    /// @throws IOException if etcd is running, or a file is missing, damaged or of a newer etcd
    public static EtcdDirectory read(Path database, Path logDirectory) throws IOException {
        EtcdWal log = log(logDirectory);
        if (log.isInUse()) {
            throw new IOException("an etcd is running on it. Stop that etcd first");
        }
        try (SnapshotFile file = SnapshotFile.open(database)) {
            return new EtcdDirectory(file, log);
        }
    }

    /// Reads the files of a member that may be running, for a check. etcd may overwrite a page while
    /// it is read, so a failure counts only if it repeats.
    public static EtcdDirectory readLive(Path database, Path logDirectory) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try (SnapshotFile file = SnapshotFile.open(database)) {
                return new EtcdDirectory(file, log(logDirectory));
            } catch (IOException e) {
                if (attempt == LIVE_READS_MAX) {
                    throw e;
                }
            }
        }
    }

    private static EtcdWal log(Path logDirectory) throws IOException {
        return EtcdWal.in(logDirectory)
                .orElseThrow(() ->
                        new IOException(
                                "there is no write-ahead log in %s. If etcd ran with --wal-dir, pass that option here too. If the database is a copy, restore it with `etcdutl snapshot restore --skip-hash-check`"
                                        .formatted(logDirectory)));
    }

    /// Returns whether a directory holds files of etcd's write-ahead log.
    public static boolean hasLog(Path logDirectory) throws IOException {
        return EtcdWal.in(logDirectory).isPresent();
    }

    /// Returns the minor version of the cluster. A cluster that has not recorded one yet has only
    /// just been created, and counts as the newest.
    private static int minorVersion(SnapshotFile file) throws IOException {
        String version =
                new String(
                        file.value(EtcdSchema.CLUSTER, EtcdSchema.CLUSTER_VERSION),
                        StandardCharsets.UTF_8);
        if (version.isEmpty()) {
            return MINOR_VERSION_MAX;
        }
        for (int minor = 0; minor <= MINOR_VERSION_MAX; minor++) {
            if (version.startsWith("3." + minor + ".")) {
                return minor;
            }
        }
        throw new IOException(
                "etcd's cluster version is %s, but Lattice supports only versions up to 3.%d"
                                .formatted(version, MINOR_VERSION_MAX)
                        + ". Keep running etcd, or use a newer Lattice");
    }

    public Path database() {
        return database;
    }

    public long memberId() {
        return tail.memberId();
    }

    public long clusterId() {
        return tail.clusterId();
    }

    /// Returns the highest term that the member has known.
    public long term() {
        return tail.term();
    }

    /// Returns the index of the last entry that the member knows to be committed.
    public long committed() {
        return tail.committed();
    }

    /// Returns the last entry of each term, starting with the term of the last committed entry.
    public List<LogPosition> termEnds() {
        return tail.termEnds();
    }

    /// Returns the position of the last entry, which may be uncommitted.
    public LogPosition end() {
        return termEnds().getLast();
    }

    /// Returns whether the log has no entry of any leader, as after `etcdutl snapshot restore`.
    public boolean isBootstrapOnly() {
        return end().term() <= BOOTSTRAP_TERM;
    }

    /// Returns whether etcd is running again, or has written to its log since it was read.
    public boolean hasChanged() throws IOException {
        return tail.hasChanged();
    }

    /// Returns the members as of the last committed entry, sorted by ID.
    public List<EtcdMember> members() {
        return members;
    }

    /// Returns the member that owns the directory, or empty if the cluster does not list it.
    public Optional<EtcdMember> self() {
        return members.stream().filter(member -> member.id() == memberId()).findFirst();
    }

    /// Returns a member's name, followed by its ID if the name is empty or another member has it too.
    public String uniqueName(EtcdMember member) {
        long uses = members.stream().filter(it -> it.name().equals(member.name())).count();
        return uses == 1 && !member.name().isEmpty()
                ? member.name()
                : member.name() + "-" + Long.toHexString(member.id());
    }

    /// Returns whether the log has a membership change that is not known to be committed.
    public boolean changesMembers() {
        return changesMembers;
    }

    /// Returns whether changes of keys and users that only the log has cannot be taken over.
    public boolean needsCleanStop() {
        return minorVersion < MINOR_VERSION_EXACT;
    }

    int minorVersion() {
        return minorVersion;
    }

    EtcdLogTail tail() {
        return tail;
    }
}
