package io.lattice.cli.backup.restore;

import io.grpc.Status;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.Progress;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.admin.DescribeAccessRequest;
import io.lattice.proto.admin.DescribeImportRequest;
import io.lattice.proto.admin.ImportRequest;
import io.lattice.proto.admin.ImportState;
import io.lattice.proto.admin.ListTenantsRequest;
import io.lattice.proto.admin.TenantName;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.command.ImportStep;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.store.ClockSetback;
import io.lattice.proto.store.Residence;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.recovery.StandbyAge;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.transfer.HistoryExport;
import io.lattice.statemachine.transfer.HistoryReplay;
import io.lattice.statemachine.transfer.HistorySink;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/// Sends a history to a tenant of a running cluster, in parts that each become one command. It
/// skips the changes that the tenant has already, so an interrupted import continues where it was.
public final class Importer {

    /// The size of a part, unless it is a single record. Every node accepts messages of 512 KiB.
    private static final int PART_BYTES = 480 << 10;

    /// What each record counts beyond its size. That covers its framing, and bounds the time to apply a part.
    private static final int RECORD_BYTES = 32;

    /// How long opening waits for a running import to reach its next boundary.
    private static final Duration OPEN_WAIT = Duration.ofSeconds(5);

    private static final Duration OPEN_PAUSE = Duration.ofMillis(100);

    /// How long the finding that a standby's original has stopped holds, and how often it is renewed.
    private static final Duration STOPPED_VALIDITY = Duration.ofMinutes(5);

    private static final Duration STOPPED_RENEWAL = Duration.ofMinutes(1);

    private final EtcdClient cluster;
    private final String tenant;
    private final long id = new SecureRandom().nextLong();
    private final List<HistoryRecord> part = new ArrayList<>();
    private int partBytes;

    /// The revision of the last change in the part.
    private long partRevision;

    private ImportState state = ImportState.getDefaultInstance();
    private List<ClockSetback> setbacks = List.of();

    /// Creates an importer that does not know the tenant's state yet.
    public Importer(EtcdClient cluster, String tenant) {
        this.cluster = cluster;
        this.tenant = tenant;
    }

    public String tenant() {
        return tenant;
    }

    /// Fetches the tenant's state, and drops the records that were not sent yet.
    public void refresh() throws IOException, InterruptedException {
        refresh(StandbyAge.UNKNOWN);
    }

    /// Does the same, and tells the cluster how current the tenant has just been found to be.
    void refresh(StandbyAge age) throws IOException, InterruptedException {
        clearPart();
        DescribeImportRequest request =
                DescribeImportRequest.newBuilder()
                        .setTenant(tenant)
                        .setCaughtUp(!age.isStalled())
                        .setCurrentSecond(age.second())
                        .build();
        state = cluster.admin(admin -> admin.describeImport(request));
    }

    /// Returns the life of the tenant's cluster, or an empty string if it tells none.
    String clusterLife() throws IOException, InterruptedException {
        return cluster.backupStatus().getClusterLife();
    }

    /// Returns whether an id identifies the tenant. The empty id identifies nobody.
    boolean hasId(String tenantId) {
        return !tenantId.isEmpty() && tenantId.equals(residence().getTenantId());
    }

    /// Returns whether the cluster has revoked one of some identities, and the tenant lists none of them.
    boolean hasDismissed(List<String> certificates) throws IOException, InterruptedException {
        if (certificates.isEmpty()) {
            return false;
        }
        AccessStatus access;
        try {
            access = access();
        } catch (EtcdException e) {
            // A version without this call revokes nothing.
            if (e.hasCode(Status.Code.UNIMPLEMENTED)) {
                return false;
            }
            throw e;
        }
        return !(Collections.disjoint(certificates, access.getRevokedList())
                        && Collections.disjoint(certificates, access.getReservedList()))
                && Collections.disjoint(
                        certificates, document().getIdentities().getCertificatesList());
    }

    AccessStatus access() throws IOException, InterruptedException {
        return cluster.admin(
                admin -> admin.describeAccess(DescribeAccessRequest.getDefaultInstance()));
    }

    /// Returns the identities that any tenant of the cluster lists.
    Set<String> listedIdentities() throws IOException, InterruptedException {
        return cluster
                .admin(admin -> admin.listTenants(ListTenantsRequest.getDefaultInstance()))
                .getTenantsList()
                .stream()
                .flatMap(it -> it.getDocument().getIdentities().getCertificatesList().stream())
                .collect(Collectors.toSet());
    }

    /// Takes identities off the tenant, and revokes those that nothing else lists.
    void revoke(Set<String> identities) throws IOException, InterruptedException {
        UpdateTenantRequest request =
                UpdateTenantRequest.newBuilder().setName(tenant).addAllRevoke(identities).build();
        var _ = cluster.admin(admin -> admin.updateTenant(request));
    }

    /// Stores whether the standby's original has just been found to take no writes. The next segment clears that.
    void noteOriginal(boolean stopped) throws IOException, InterruptedException {
        String position = residence().getPosition();
        if (stopped ? !wasStoppedWithin(STOPPED_RENEWAL) : Point.stoppedSecondOf(position) != 0) {
            send(Point.withStoppedSecond(position, stopped ? Instant.now().getEpochSecond() : 0));
        }
    }

    /// Returns whether the tenant is a standby whose original may still take writes. The copy of a tenant that
    /// replicates from an etcd never accepts writes itself, so it cannot compete.
    public boolean mayCompeteWithOriginal() {
        return isStandby()
                && TimelineId.importedBy(residence()) != null
                && Point.followedSourceOf(residence().getPosition()).isEmpty()
                && !wasStoppedWithin(STOPPED_VALIDITY);
    }

    private boolean wasStoppedWithin(Duration time) {
        long second = Point.stoppedSecondOf(residence().getPosition());
        return Math.abs(Instant.now().getEpochSecond() - second) <= time.toSeconds();
    }

    /// Says whether the opened tenant serves clients. Its imported users may deny the caller that knowledge.
    public String describeService() throws InterruptedException {
        if (isStoppedCopy()) {
            return describeStopped(residence().getAdoption().getSource());
        }
        try {
            TenantDocument document = document();
            return !document.hasActive() || document.getActive()
                    ? "it serves clients now"
                    : "it stays suspended until you run `lattice tenant resume %s`"
                            .formatted(tenant);
        } catch (IOException e) {
            return "it serves clients unless it is suspended. Run `lattice tenant show NAME` to find out, because that could not be checked: "
                    + Sentences.clause(e.getMessage());
        }
    }

    /// Says what has become of a restored tenant that was following an etcd.
    public static String describeStopped(String source) {
        return "it was replicating from the etcd %s when it was backed up, so it is restored as a stopped copy that accepts no writes. Point its clients to that etcd (docs/adopt.md)"
                .formatted(source);
    }

    private boolean isStoppedCopy() {
        return residence().getAdoption().getReport().getStopped()
                && residence().getState() == Residence.State.ARRIVING;
    }

    TenantDocument document() throws IOException, InterruptedException {
        return cluster.admin(
                        admin -> admin.getTenant(TenantName.newBuilder().setName(tenant).build()))
                .getDocument();
    }

    /// Returns the tenant's state after the last step.
    public ImportState state() {
        return state;
    }

    Residence residence() {
        return state.getResidence();
    }

    /// Returns the tenant's revision after the last step.
    public long revision() {
        return state.getRevision();
    }

    /// Returns whether the tenant has a whole copy, and is not opened yet.
    public boolean isStandby() {
        return isArriving() && residence().getCopied();
    }

    /// Returns the age that the cluster has stored.
    public StandbyAge age() {
        return new StandbyAge(residence().getCurrentSecond());
    }

    public boolean isArriving() {
        return residence().getState() == Residence.State.ARRIVING && !isStoppedCopy();
    }

    /// Checks that the tenant is empty, or has been importing the same source.
    void requireSource(String source) throws IOException {
        String known = residence().getSource();
        if (known.isEmpty() ? !state.getEmpty() : !known.equals(source)) {
            throw new IOException(
                    "cannot import into tenant %s, because it already holds %s. Pass a tenant that has never been used to --into; `lattice tenant create` makes one."
                            .formatted(
                                    tenant,
                                    known.isEmpty() ? "data of its own" : "a copy of " + known));
        }
    }

    /// Raises the revision of a tenant that has never stored anything, by importing an empty history. It completes an
    /// interrupted call with the same source, and leaves any other tenant as it is.
    public void raiseIfUnused(String source, long bump) throws IOException, InterruptedException {
        String known = residence().getSource();
        if (known.isEmpty() ? state.getEmpty() : known.equals(source) && isArriving()) {
            step(
                    ImportStep.newBuilder()
                            .setArrive(ImportStep.Arrive.newBuilder().setSource(source)));
            add(HistoryExport.boundary(Revision.EMPTY, Revision.NEVER_COMPACTED), "");
            open(bump);
        }
    }

    /// Sends a whole copy, or what is missing of it.
    ///
    /// @param position identifies the copy within its source
    /// @param replace whether to delete another copy that is arriving in the tenant
    void copy(String source, String position, boolean replace, ScratchCopy copy, Progress progress)
            throws IOException, InterruptedException {
        ImportStep.Arrive.Builder arrive =
                ImportStep.Arrive.newBuilder()
                        .setSource(source)
                        .setPosition(position)
                        .setReplace(replace);
        do {
            step(ImportStep.newBuilder().setArrive(arrive));
        } while (residence().getDiscarding());
        progress.begin("importing into " + tenant, copy.changes());
        HistorySink sink = sink(position);
        // Skipped changes are read too, so that the progress is true.
        new HistoryExport(
                        copy.view(),
                        copy.keyspace(),
                        record -> {
                            progress.advance(record.hasChange() ? 1 : 0);
                            sink.accept(record);
                        })
                .all();
    }

    /// Returns a sink for a segment. Each of its revisions is a state that the tenant really had, so
    /// parts end with a boundary where they can. A standby can then be promoted although the rest
    /// of the segment is lost.
    HistorySink segmentSink(String position) {
        HistorySink sink = sink(position);
        HistorySink unfinished = sink("");
        return record -> {
            long revision =
                    record.hasTime()
                            ? record.getTime().getRevision()
                            : record.getChange().getRevision();
            if (partRevision > 0
                    && revision > partRevision
                    && partBytes + record.getSerializedSize() > PART_BYTES / 2) {
                unfinished.accept(HistoryExport.boundary(partRevision, Revision.NEVER_COMPACTED));
            }
            sink.accept(withLeaseTtl(record));
        };
    }

    /// Gives a change the lease that it needs at a boundary within its segment.
    private static HistoryRecord withLeaseTtl(HistoryRecord record) {
        KeyChange change = record.getChange();
        return change.getLease() == 0 || change.getLeaseTtl() > 0
                ? record
                : record.toBuilder()
                        .setChange(
                                change.toBuilder().setLeaseTtl(HistoryReplay.UNKNOWN_TTL_SECONDS))
                        .build();
    }

    /// Returns a sink for records that end with a boundary.
    ///
    /// @param position what the tenant remembers together with that boundary
    private HistorySink sink(String position) {
        return record -> {
            try {
                add(record, position);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException(
                        "the import was interrupted, and the tenant serves no clients yet. Run the same command again to continue it.");
            }
        };
    }

    private void add(HistoryRecord record, String position)
            throws IOException, InterruptedException {
        if (!isImported(record)) {
            // The boundary travels with the users, who may shut this importer out.
            if (partBytes > 0
                    && !record.hasBoundary()
                    && partBytes + record.getSerializedSize() > PART_BYTES) {
                send("");
            }
            part.add(record);
            partBytes += record.getSerializedSize() + RECORD_BYTES;
            partRevision = Math.max(partRevision, record.getChange().getRevision());
        }
        if (record.hasBoundary()) {
            send(position);
        }
    }

    private boolean isImported(HistoryRecord record) {
        Revision last = new Revision(residence().getChangeRevision(), residence().getChangeSub());
        return record.hasChange()
                ? PortableChanges.revision(record.getChange()).compareTo(last) <= 0
                : record.hasBoundary() && record.getBoundary().getRevision() < last.main();
    }

    private void send(String position) throws IOException, InterruptedException {
        step(
                ImportStep.newBuilder()
                        .setAppend(
                                ImportStep.Append.newBuilder()
                                        .setImports(residence().getImports())
                                        .setImporter(id)
                                        .addAllRecords(part)
                                        .setPosition(position)));
        clearPart();
    }

    /// Sets the jumps of the source's clocks, which the tenant gets when this importer opens it.
    void carry(List<ClockSetback> ofSource) {
        setbacks = ofSource;
    }

    /// Lets the tenant serve clients. If another process is importing, it waits for a boundary. If none
    /// comes, it drops the changes of a standby's unfinished revision.
    ///
    /// @param bump the amount by which to raise the revision; if positive, all history is compacted
    public void open(long bump) throws IOException, InterruptedException {
        if (setbacks.isEmpty()) {
            carry(Point.setbacksOf(residence().getPosition()));
        }
        long deadline = System.nanoTime() + OPEN_WAIT.toNanos();
        ImportStep.Open.Builder open =
                ImportStep.Open.newBuilder()
                        .setBump(bump)
                        .setDropUnusedLeases(TimelineId.importedBy(residence()) != null);
        do {
            open.setDropUnfinishedRevision(System.nanoTime() - deadline > 0)
                    .setFollowedSource(Point.followedSourceOf(residence().getPosition()));
            try {
                step(ImportStep.newBuilder().setOpen(open));
            } catch (EtcdException e) {
                if (!e.is(Refusal.IMPORT_INCOMPLETE)
                        || !residence().getCopied()
                        || open.getDropUnfinishedRevision()) {
                    throw e;
                }
                Thread.sleep(OPEN_PAUSE);
            }
        } while (isArriving());
    }

    /// Returns the unfinished revision whose changes [#open] has dropped, or 0.
    public long droppedRevision() {
        return residence().getChangeSub() < 0 ? residence().getChangeRevision() : 0;
    }

    private void step(ImportStep.Builder step) throws IOException, InterruptedException {
        ImportRequest request =
                ImportRequest.newBuilder()
                        .setTenant(tenant)
                        .setStep(step)
                        .addAllSetbacks(step.hasOpen() ? setbacks : List.of())
                        .build();
        state = cluster.admin(admin -> admin.importHistory(request));
    }

    private void clearPart() {
        part.clear();
        partBytes = 0;
        partRevision = 0;
    }
}
