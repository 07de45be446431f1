package io.lattice.server.backup.shipping;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.recovery.SavedData;
import io.lattice.server.time.Durations;
import io.lattice.server.time.NodeClock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides whether this node's cluster may write to the location, and defends it once it does.
///
/// A cluster that descends from the backup writes a claim, and becomes the owner unless the claim is
/// denied in time. Every leader of the owner polls for claims and denies them. Only durations on one
/// clock are compared, and no object is replaced. Two lives can both write for a moment, but never to
/// the same timeline, and the notes tell a restore whose each timeline is.
///
/// Thread-safe. One caller at a time works on the location, and the others share its result.
final class Ownership {

    private static final Logger LOG = LoggerFactory.getLogger(Ownership.class);

    /// A claim waits for this many of the owner's polls, and for an election.
    private static final int CLAIM_POLLS = 3;

    private static final Duration ELECTION_TIME = Duration.ofSeconds(5);

    /// A node that stops waits only for two of the longest polls, because its process ends soon.
    private static final Duration HURRIED_CLAIM_TIME = Duration.ofSeconds(10);

    private static final Duration CLAIM_POLL_PAUSE = Duration.ofSeconds(1);

    private final Supplier<String> lives;
    private final Supplier<List<HostedTenant>> tenants;
    private final Schedule schedule;
    private final ObjectStore store;
    private final NodeClock clock;
    private volatile long claimNanosMax = Long.MAX_VALUE;

    /// Whether each timeline of a life from which the owner has got the location back has changes.
    private final Map<TimelineId, Boolean> changed = new ConcurrentHashMap<>();

    /// Guards all following fields.
    private final ReentrantLock lock = new ReentrantLock(true);

    private volatile Owners owners = Owners.none();
    private String life = "";

    /// When the listing of the owners began.
    private long listedNanos;

    /// Why the last listing has not made this life the owner, or null if that is yet to be found out.
    private @Nullable IOException obstacle;

    private @Nullable IOException listingFailure;
    private long failedNanos;
    private Owners.@Nullable Claim claim;
    private long claimedNanos;
    private boolean settingsRecorded;

    /// Creates the ownership of one node.
    ///
    /// @param lives returns the node's life, which may change, and is empty while it is unknown
    Ownership(
            Supplier<String> lives,
            Supplier<List<HostedTenant>> tenants,
            Schedule schedule,
            ObjectStore store,
            NodeClock clock) {
        this.lives = lives;
        this.tenants = tenants;
        this.schedule = schedule;
        this.store = store;
        this.clock = clock;
        this.listedNanos = clock.nanoTime() - TimeUnit.HOURS.toNanos(1);
    }

    String life() {
        return lives.get();
    }

    /// Shortens the claims, because the node stops.
    void hurry() {
        claimNanosMax = HURRIED_CLAIM_TIME.toNanos();
    }

    /// Returns the last listing.
    Owners owners() {
        return owners;
    }

    /// Returns whether the last listing does not name this life as the owner.
    boolean isInDoubt() {
        return !life().isEmpty() && !owners.owner().equals(life());
    }

    /// Returns whether a timeline has changes from while this life was away, so that a restore refuses
    /// to choose. Nobody writes to such a timeline any more, so it is listed only once.
    boolean isDisputed(TenantFolder folder, TimelineId id) throws IOException {
        Owners now = owners;
        Set<String> displaced = now.besides(life());
        if (!now.cameBy(Owners.Way.RETURNED) || !folder.isOnlyOf(displaced, id)) {
            return false;
        }
        Boolean known = changed.get(id);
        if (known == null) {
            List<Timeline> all = Catalog.timelines(store, folder.timelines());
            List<Timeline> line =
                    all.stream().filter(other -> !folder.isOnlyOf(displaced, other.id())).toList();
            known =
                    all.stream()
                            .anyMatch(other ->
                                    other.id().equals(id) && folder.hasOwnChanges(other, line));
            changed.put(id, known);
        }
        return known;
    }

    /// Returns the lives whose timelines a restore disregards.
    Set<String> displaced() throws IOException {
        Owners now = isInDoubt() ? Owners.list(store) : owners;
        return now.besides(now.owner());
    }

    /// Checks that a node without any data is not beside another cluster's catalog. Nothing else would report that.
    void requireNoOtherCatalog() throws IOException {
        if (isInDoubt() && tenants.get().stream().allMatch(tenant -> tenant.state().isUnused())) {
            Owners now = Owners.list(store);
            if (!now.owner().equals(life())
                    && SavedData.find(
                                    store, StandaloneManifest.CATALOG, "", now.besides(now.owner()))
                            != null) {
                throw NotOwnerException.unrelated(now.owner(), Catalog.tenants(store));
            }
        }
    }

    /// Looks for claims, and denies them if this life is the owner.
    void poll() throws InterruptedException {
        long now = clock.nanoTime();
        lock.lockInterruptibly();
        try {
            listSince(now, now);
            if (isOwner()) {
                delete(owners.surplus());
            }
        } catch (IOException e) {
            LOG.debug("the location's owner is unknown; the next segment reports that", e);
        } finally {
            lock.unlock();
        }
    }

    /// Checks that this life owns the location now, and does not try to get it.
    ///
    /// @param through the store to ask, which may have a deadline
    /// @param continues whether the caller acts for a timeline of its own that is in the location
    Owners requireOwned(ObjectStore through, boolean continues) throws IOException {
        Owners now = Owners.list(through);
        boolean unknown = now.owner().isEmpty() || life().isEmpty();
        if (unknown ? !continues : !now.owner().equals(life())) {
            throw new IOException("this cluster does not own the backup location");
        }
        return now;
    }

    /// Checks that this node may write for a tenant, and takes the next step towards that otherwise.
    ///
    /// @param askedNanos when a backup of the tenant was last requested; no older result is used
    /// @throws NotOwnerException if the location is another cluster's, or that is still open
    void require(BackupMark mark, long askedNanos) throws IOException, InterruptedException {
        long now = clock.nanoTime();
        lock.lockInterruptibly();
        try {
            boolean waiting = claim != null && !owners.isDenied(claim);
            long oldest =
                    now
                            - (waiting ? CLAIM_POLL_PAUSE : schedule.pollPause().multipliedBy(2))
                                    .toNanos();
            listSince(askedNanos - oldest > 0 ? askedNanos : oldest, now);
            if (life.isEmpty()) {
                requireUpgradingWriter();
                return;
            }
            if (Marks.takesOver(mark) && !(isOwner() && owners.cameBy(Owners.Way.TOOK))) {
                List<BackupMark> continued = descent().continued();
                beginTerm(
                        mark,
                        continued.isEmpty() ? owners.owner() : continued.getFirst().getLife(),
                        Owners.Way.TOOK);
            }
            if (!isOwner()) {
                acquireOnce(mark, askedNanos);
            }
            recordSettings(mark);
        } finally {
            lock.unlock();
        }
    }

    /// A node learns no life while its first group runs a version without lives. It then goes on with
    /// the backup that it has.
    private void requireUpgradingWriter() throws NotOwnerException {
        if (tenants.get().stream()
                .allMatch(tenant -> tenant.state().backup().getTimeline().isEmpty())) {
            throw NotOwnerException.undecided();
        }
    }

    private boolean isOwner() {
        return !life.isEmpty() && owners.owner().equals(life);
    }

    private Descent descent() {
        return new Descent(store, tenants.get());
    }

    private void listSince(long oldestNanos, long calledNanos) throws IOException {
        if (listingFailure != null && failedNanos - calledNanos > 0) {
            throw listingFailure;
        }
        if (listedNanos - oldestNanos < 0 || !life.equals(life())) {
            try {
                list();
            } catch (IOException e) {
                listingFailure = e;
                failedNanos = clock.nanoTime();
                throw e;
            }
        }
    }

    private void list() throws IOException {
        long began = clock.nanoTime();
        owners = Owners.list(store);
        listedNanos = began;
        if (!owners.cameBy(Owners.Way.RETURNED)) {
            changed.clear();
        }
        obstacle = null;
        life = life();
        if (claim != null && !(claim.life().equals(life) && owners.isCurrent(claim))) {
            claim = null;
        }
        if (isOwner()) {
            for (Owners.Claim open : owners.open()) {
                LOG.warn(
                        "another copy of this cluster (incarnation {}) tried to claim the backup location, and was refused because this cluster is still running. Give that copy a different backup.to, or none.",
                        open.life());
                Owners.deny(store, open);
            }
        }
    }

    /// Makes one attempt for each listing, however many tenants ask.
    private void acquireOnce(BackupMark mark, long askedNanos) throws IOException {
        if (obstacle != null && !Marks.acceptsChange(mark)) {
            throw obstacle;
        }
        try {
            acquire(mark, askedNanos);
        } catch (IOException e) {
            obstacle = e;
            throw e;
        }
    }

    private void acquire(BackupMark mark, long askedNanos) throws IOException {
        String owner = owners.owner();
        if (owners.lives().contains(life)) {
            comeBack(mark, "", askedNanos);
            return;
        }
        List<BackupMark> continued = descent().continued();
        if (continued.stream().anyMatch(own -> owner.isEmpty() || own.getLife().equals(owner))) {
            // This cluster has been upgraded, or this group has outlived its first group.
            beginTerm(mark, owner, inheritedWay());
        } else if (!continued.isEmpty()) {
            comeBack(mark, continued.getFirst().getLife(), askedNanos);
        } else if (!owners.claimsOf(life).isEmpty() || descent().isRestored()) {
            succeed(mark);
        } else if (owner.isEmpty() && Catalog.isEmpty(store)) {
            beginTerm(mark, owner, Owners.Way.BEGAN);
        } else {
            // Another leader of this life may have begun just now.
            list();
            if (!isOwner()) {
                throw NotOwnerException.unrelated(owners.owner(), Catalog.tenants(store));
            }
        }
    }

    /// Follows a dead owner. A life that has once met its original alive is a copy for good. Otherwise a
    /// forgotten drill would take the location during the original's next restart. Version 0.3.0 denies
    /// no claims, so its silence proves nothing.
    private void succeed(BackupMark mark) throws IOException {
        if (owners.owner().isEmpty()) {
            var _ = requireKey(mark);
            throw NotOwnerException.refused(
                    "",
                    "which may still be running (its Lattice version is too old to report that)");
        }
        if (descent().isCopy()) {
            throw NotOwnerException.refused(
                    owners.owner(),
                    "and this cluster was restored as a copy, with --single-group or only some tenants");
        }
        if (owners.claimsOf(life).stream().noneMatch(owners::isDenied)) {
            List<SavedData> lacking = descent().lacking(owners.besides(owners.owner()));
            if (!lacking.isEmpty()) {
                throw NotOwnerException.behind(lacking);
            }
            Owners.Claim unanswered = awaitClaim(mark, false);
            if (!descent().hasOriginalGoneOn()) {
                beginTerm(
                        mark,
                        owners.owner(),
                        descent().isFromRestore() ? Owners.Way.BEGAN : inheritedWay());
                return;
            }
            Owners.deny(store, unanswered);
        }
        throw NotOwnerException.refused(
                owners.owner(),
                "which was still running after this cluster was created from its data");
    }

    /// A restore makes the operator choose between an owner that has returned and the life that had replaced it. Any other
    /// successor of that owner inherits the open question. Otherwise restores would ignore the other life's data unasked.
    private Owners.Way inheritedWay() {
        return owners.cameBy(Owners.Way.RETURNED) ? Owners.Way.RETURNED : Owners.Way.BEGAN;
    }

    /// Gets the location back from a life that has mistaken this one for dead, once that life is gone.
    private void comeBack(BackupMark mark, String parent, long askedNanos) throws IOException {
        if (owners.wasTakenFrom(life)) {
            throw NotOwnerException.refused(
                    owners.owner(), "for which an administrator has claimed it");
        }
        if (claim == null && descent().isPruned()) {
            throw NotOwnerException.refused(
                    owners.owner(),
                    "and everything that this cluster had saved there has been pruned");
        }
        List<SavedData> forgotten = claim == null ? descent().forgotten() : List.of();
        if (!forgotten.isEmpty()) {
            throw NotOwnerException.behind(forgotten);
        }
        Owners.Claim last = claim;
        if (last != null && owners.isDenied(last)) {
            if (askedNanos - claimedNanos < 0 && listedNanos - claimedNanos < claimNanos()) {
                throw NotOwnerException.refused(
                        owners.owner(), "which has replaced this cluster and is running");
            }
            writeClaim(mark, true);
            delete(List.of(last));
        }
        var _ = awaitClaim(mark, true);
        beginTerm(mark, parent, Owners.Way.RETURNED);
    }

    /// Returns this node's claim once the owner has had its time to deny it.
    private Owners.Claim awaitClaim(BackupMark mark, boolean back) throws IOException {
        if (claim == null) {
            writeClaim(mark, back);
            LOG.info(
                    "the backup starts in {}, unless the cluster that owns the backup location is still running",
                    Durations.format(Duration.ofNanos(claimNanos())));
        } else if (listedNanos - claimedNanos >= claimNanos()) {
            return claim;
        }
        throw NotOwnerException.undecided();
    }

    private void writeClaim(BackupMark mark, boolean back) throws IOException {
        var _ = requireKey(mark);
        claim = owners.writeClaim(store, life, back);
        claimedNanos = clock.nanoTime();
    }

    private long claimNanos() {
        Owners.Settings settings = owners.settingsOf(owners.owner());
        Duration poll = settings == null ? schedule.pollPause() : settings.poll();
        return Math.min(
                claimNanosMax, poll.multipliedBy(CLAIM_POLLS).plus(ELECTION_TIME).toNanos());
    }

    private void beginTerm(BackupMark mark, String parent, Owners.Way way) throws IOException {
        var _ = requireKey(mark);
        String asking = life;
        boolean first = owners.owner().isEmpty();
        String note = owners.writeTerm(store, asking, parent, way);
        if (first) {
            withdrawIfOwned(asking, note);
        }
        list();
        if (!isOwner()) {
            throw NotOwnerException.undecided();
        }
        LOG.info("this cluster (incarnation {}) now owns the backup location", life);
    }

    /// A share that is not mounted lists as empty, and may be back for the write. A first term would then displace
    /// the real owner, or cut this life off from its predecessors.
    private void withdrawIfOwned(String asking, String note) throws IOException {
        Owners now = Owners.list(store);
        if (now.lives().stream().anyMatch(other -> !other.equals(asking))) {
            now.delete(store, asking, note);
            list();
            throw NotOwnerException.undecided();
        }
    }

    /// Returns the key that the location is to have. A tenant without a base has no key of its own for
    /// [Continuity] to compare, so it needs the location's.
    private String requireKey(BackupMark mark) throws IOException {
        Owners.Settings settings = owners.settingsOf(life);
        String keyId = settings == null ? descent().keyId() : settings.keyId();
        if (keyId.isEmpty() || Marks.acceptsChange(mark) || store.hasKeyAsNewAs(keyId)) {
            return store.keyId();
        }
        if (!mark.hasBase()) {
            Continuity.requireKey(store, keyId);
        }
        return keyId;
    }

    /// Records this node's poll pause only once, because the leaders of two groups may disagree. Only a command shortens
    /// the retention, even that of an earlier owner.
    private void recordSettings(BackupMark mark) throws IOException {
        Owners.Settings own =
                new Owners.Settings(
                        life,
                        owners.retention(schedule.retention()),
                        schedule.pollPause(),
                        requireKey(mark));
        Owners.Settings known = owners.settingsOf(life);
        if (known == null
                || !known.life().equals(life)
                || !known.keyId().equals(own.keyId())
                || (!settingsRecorded && !known.equals(own))) {
            owners.writeSettings(store, own);
            list();
        }
        settingsRecorded = true;
    }

    /// Records a retention if it is longer than the recorded one, and this life owns the location.
    void lengthenRetention(Duration wanted) throws IOException, InterruptedException {
        if (owners.retention(Duration.ZERO).compareTo(wanted) >= 0) {
            return;
        }
        lock.lockInterruptibly();
        try {
            list();
            Owners.Settings known = owners.settingsOf(life);
            if (isOwner()
                    && known != null
                    && known.life().equals(life)
                    && known.retention().compareTo(wanted) < 0) {
                owners.writeSettings(store, known.withRetention(wanted));
                list();
            }
        } finally {
            lock.unlock();
        }
    }

    /// Withdraws the claims that this node's group has made before it learned of its present life.
    void withdraw(String formerLife) {
        delete(owners.claimsOf(formerLife).stream().filter(Owners.Claim::back).toList());
    }

    private void delete(List<Owners.Claim> claims) {
        try {
            for (Owners.Claim old : claims) {
                owners.delete(store, old);
            }
        } catch (IOException e) {
            LOG.warn(
                    "could not delete an outdated ownership claim from the backup location: {} (no action is needed unless this repeats; then check that the node may delete objects there)",
                    e.getMessage());
        }
    }
}
