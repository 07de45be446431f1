package io.lattice.cli.backup.restore;

import com.google.common.collect.Iterables;
import io.lattice.cli.terminal.Progress;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.Provenance;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.time.Durations;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.mvcc.ClockSetbacks;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// All that a backup has under one tenant's name. It chooses among the timelines, and refuses to guess.
/// Immutable.
public final class TenantArchive {

    private final Archive archive;
    private final String tenant;
    private final Owners owners;
    private final Selection selection;
    private final TenantFolder folder;
    private final List<Timeline> all;

    /// The owners that are neither the selected life nor among its predecessors.
    private final Set<String> displaced;

    /// The timelines of the selected life and of its predecessors. The one that began last comes last.
    private final List<Timeline> line;

    TenantArchive(Archive archive, String tenant) throws IOException {
        this.archive = archive;
        this.tenant = tenant;
        this.owners = archive.owners();
        this.selection = archive.selection();
        this.folder = TenantFolder.list(archive.store(), tenant);
        this.all = Catalog.timelines(archive.store(), folder.timelines());
        this.displaced = selection.displaced(owners);
        List<Timeline> counted =
                new ArrayList<>(all.stream().filter(timeline -> counts(timeline.id())).toList());
        if (counted.stream().anyMatch(this::isOfNamedLife)) {
            while (!isOfNamedLife(counted.getLast())) {
                counted.removeLast();
            }
        }
        this.line = List.copyOf(counted);
    }

    private boolean counts(TimelineId timeline) {
        return !selection.skipped().contains(timeline.id())
                && !folder.isOnlyOf(displaced, timeline);
    }

    private boolean isOfNamedLife(Timeline timeline) {
        return selection.life() != null && lives(timeline).contains(selection.life());
    }

    public String name() {
        return tenant;
    }

    public TenantFolder folder() {
        return folder;
    }

    /// Returns all timelines that have objects. The one that began last comes last.
    public List<Timeline> all() {
        return all;
    }

    /// Returns the lives that have written a timeline, or [Selection#UNKNOWN].
    public List<String> lives(Timeline timeline) {
        List<String> lives = folder.lives(timeline.id());
        return lives.isEmpty() ? List.of(Selection.UNKNOWN) : lives;
    }

    /// Returns whether the tenant has existed only in clusters that are not selected.
    public boolean isForeign() {
        return line.isEmpty() && !all.isEmpty();
    }

    /// Returns the highest revision in any timeline, or 0.
    public long highestRevision() {
        return all.stream()
                .flatMap(timeline -> timeline.objects().stream())
                .mapToLong(ObjectName::revision)
                .max()
                .orElse(0);
    }

    /// Checks that a restore of the newest point needs no choice between clusters.
    public void requireOneHistory() throws IOException {
        if (!line.isEmpty()) {
            var _ = choose(new RestoreTarget.Latest());
        }
    }

    /// Returns whether that check passes.
    public boolean hasOneHistory() {
        return line.isEmpty()
                || ((selection.life() != null || owners.contenders().isEmpty())
                        && all.stream().noneMatch(other -> competes(other, line.getLast())));
    }

    /// Returns the timeline with an id.
    public Timeline named(String id) throws IOException {
        return all.stream()
                .filter(timeline -> timeline.id().id().equals(id))
                .findAny()
                .orElseThrow(() ->
                        new IOException(
                                "invalid value \"%s\" for --timeline: expected one of the timelines in the backup of tenant %s: %s"
                                        .formatted(
                                                id,
                                                tenant,
                                                all.stream()
                                                        .map(timeline -> timeline.id().id())
                                                        .toList())));
    }

    /// Returns the erasure that has ended a timeline, or null.
    public @Nullable ErasureMark erasureOf(Timeline timeline) {
        return folder.erasureOf(timeline, this::counts);
    }

    /// Returns the erasure that had ended the tenant by a target, or null if the tenant existed then.
    public @Nullable ErasureMark erasureBefore(RestoreTarget target) throws IOException {
        // Without timelines, a prune has not finished.
        ErasureMark erasure =
                all.isEmpty()
                        ? Iterables.getLast(folder.erasures(), null)
                        : erasureOf(choose(target));
        return erasure != null
                        && target instanceof RestoreTarget.Time(var second)
                        && second <= erasure.second()
                ? null
                : erasure;
    }

    /// Returns why the restored data is not that of the name's present owner, or null if nothing in the
    /// tenant's own backup says so.
    public @Nullable String formerOwnership(Restore restore) throws IOException {
        Timeline timeline = named(restore.timeline().id());
        ErasureMark erasure = erasureOf(timeline);
        if (erasure != null) {
            return erasure.describe();
        }
        Timeline newest = line.isEmpty() ? timeline : line.getLast();
        String id = restore.tenantId();
        String newestId =
                newest.id().equals(timeline.id())
                        ? id
                        : Provenance.of(archive.store(), newest.id(), newest.objects().first())
                                .tenantId();
        return id.equals(newestId) && !(id.isEmpty() && wasReused(timeline.id(), newest.id()))
                ? null
                : "the newer timeline %s belongs to a different tenant with the same name"
                        .formatted(newest.id());
    }

    /// Returns whether a version without ids and notes has given the name away between two timelines.
    boolean wasReused(TimelineId from, TimelineId to) throws IOException {
        for (int index = 1; index < line.size(); index++) {
            Timeline later = line.get(index);
            if (from.ordinal() < later.id().ordinal()
                    && later.id().ordinal() <= to.ordinal()
                    && folder.end(line.get(index - 1).id(), later.id()).isEmpty()
                    && new Ancestry(archive).isBroken(line.get(index - 1), later)) {
                return true;
            }
        }
        return false;
    }

    /// Chooses what to restore, without reading more than the names of most objects.
    ///
    /// @param timelineId the timeline, or null for the newest that has the target
    /// @param progress receives what an operator should know about the choice
    public Restore plan(@Nullable String timelineId, RestoreTarget target, Progress progress)
            throws IOException {
        Timeline timeline = timelineId != null ? named(timelineId) : choose(target);
        Restore restore = archive.plan(timeline, target);
        restore.inViewOf(newestOfOwner());
        if (timelineId == null) {
            requireUnforked(timeline, restore.point());
        }
        if (timelineId == null && !timeline.id().equals(all.getLast().id())) {
            progress.warn(
                    "tenant %s is restored from %s, although %s began later. To restore from another timeline, pass --timeline."
                            .formatted(tenant, describe(timeline), describe(all.getLast())));
        }
        int index = line.indexOf(timeline);
        // With a take-over, an administrator has already decided against the earlier cluster.
        if (timelineId == null
                && selection.life() == null
                && index > 0
                && !owners.wasTakenFrom(Selection.UNKNOWN)
                && mayBeIdle(line.get(index - 1))) {
            progress.warn(
                    "tenant %s is restored from %s. The backup does not show whether the cluster that wrote the earlier %s had stopped or was only idle. If that is the cluster whose data you want, pass its timeline with --timeline."
                            .formatted(tenant, describe(timeline), describe(line.get(index - 1))));
        }
        if (target instanceof RestoreTarget.Time(var second) && restore.isAtEnd()) {
            requireCovered(timeline, second, progress);
        }
        return restore;
    }

    private Timeline newestOfOwner() {
        Set<String> others = owners.besides(owners.owner());
        return all.reversed().stream()
                .filter(timeline -> !folder.isOnlyOf(others, timeline.id()))
                .findFirst()
                .orElse(all.getLast());
    }

    /// Plans a tenant that is known to have had no key yet at a target. Returns null for any other.
    ///
    /// @param tenantId the id of the tenant that had the name then, or empty for the name's first owner
    public @Nullable Restore planEmpty(RestoreTarget target, String tenantId) throws IOException {
        archive.requireOneOwner();
        for (Timeline timeline : Iterables.limit(line, tenantId.isEmpty() ? 1 : line.size())) {
            // The earlier timelines of a tenant without an id may have been pruned.
            if (target instanceof RestoreTarget.Time(var second)
                    && folder.wasEmptyAt(timeline.id(), second)
                    && !timeline.bases().isEmpty()
                    && (!tenantId.isEmpty() || timeline.id().ordinal() == 1)
                    && ClockSetbacks.covering(
                                    new Points(archive.store(), timeline).setbacks(), second)
                            == null) {
                Restore restore = archive.plan(timeline, Point.endOf(timeline.bases().getFirst()));
                if (tenantId.isEmpty() || tenantId.equals(restore.tenantId())) {
                    restore.inViewOf(newestOfOwner());
                    restore.withoutKeys();
                    return restore;
                }
            }
        }
        return null;
    }

    /// Returns the timelines that were written beside an earlier one, from older or cloned disks.
    public List<String> forks() {
        List<String> forks = new ArrayList<>();
        for (int end = line.size(); end > 0 && !overlapped(line.get(end - 1)).isEmpty(); end--) {
            forks.add(line.get(end - 1).id().id());
        }
        return forks;
    }

    /// Returns the timelines beside which the newest one was written.
    public List<String> forked() {
        return line.isEmpty() ? List.of() : overlapped(line.getLast());
    }

    /// Returns whether all that is left of the [#forked] timelines was written after the newest one had ended. Older disks
    /// that continue a pruned timeline cause this. It is then theirs, and not the newest one.
    public boolean isForkedRevived() {
        List<String> forked = forked();
        return !forked.isEmpty()
                && line.stream()
                        .filter(timeline -> forked.contains(timeline.id().id()))
                        .allMatch(timeline ->
                                timeline.objects().first().second()
                                        > line.getLast().objects().last().second());
    }

    private List<String> overlapped(Timeline later) {
        return line.subList(0, line.indexOf(later)).stream()
                .filter(earlier -> folder.overlap(earlier, later))
                .map(earlier -> earlier.id().id())
                .toList();
    }

    /// Checks that no other copy of the same cluster has left the timeline before a point.
    private void requireUnforked(Timeline timeline, Point point) throws IOException {
        for (Timeline later : line.subList(line.indexOf(timeline) + 1, line.size())) {
            if (!Collections.disjoint(lives(timeline), lives(later))
                    && folder.end(timeline.id(), later.id()).orElse(Long.MAX_VALUE)
                            < point.sequence()) {
                throw ambiguity(timeline, later);
            }
        }
    }

    /// Returns the second before which all changes of a timeline are known to be saved.
    public long coveredSecond(Timeline timeline) throws IOException {
        return reach(timeline).certain();
    }

    private CoveredTimes.Reach reach(Timeline timeline) throws IOException {
        return archive.coveredTimes().of(timeline, folder.lives(timeline.id()), owners);
    }

    /// Checks that the end of a timeline may stand for a later second.
    private void requireCovered(Timeline timeline, long second, Progress progress)
            throws IOException {
        CoveredTimes.Reach reach = reach(timeline);
        if (second <= reach.certain()) {
            return;
        }
        if (second > reach.healthy() && !selection.allowsOlder()) {
            throw new IOException(
                    "--at %s is too late: the backup covers only the time up to %s for tenant %s, and may lack later changes. If the cluster still runs, save them with `lattice backup now` and try again. Otherwise add --allow-older to restore the older state."
                            .formatted(
                                    Moments.format(second),
                                    Moments.format(reach.certain()),
                                    tenant));
        }
        progress.warn(
                "tenant %s is restored as of %s, which is %s before --at. The backup does not show whether the tenant changed in between."
                        .formatted(
                                tenant,
                                Moments.format(reach.certain()),
                                Durations.format(Duration.ofSeconds(second - reach.certain()))));
    }

    private boolean mayBeIdle(Timeline timeline) {
        return folder.lives(timeline.id()).isEmpty() && erasureOf(timeline) == null;
    }

    private Timeline choose(RestoreTarget target) throws IOException {
        archive.requireOneOwner();
        if (line.isEmpty()) {
            throw new IOException(
                    all.isEmpty()
                            ? "tenant %s has no data in the backup in %s. Run `lattice backup list` to see what the backup has."
                                    .formatted(tenant, archive.location())
                            : "the backup of tenant %s has only timelines that were skipped or were written by another copy of the cluster, such as %s. To use one, pass its id with --timeline, or its incarnation with --life."
                                    .formatted(tenant, describe(all.getLast())));
        }
        int index = line.size() - 1;
        while (index > 0 && lacks(line.get(index), target, line.subList(0, index))) {
            index--;
        }
        Timeline chosen = line.get(index);
        for (Timeline other : all) {
            if (competes(other, chosen) && reaches(other, target)) {
                throw ambiguity(chosen, other);
            }
        }
        if (target instanceof RestoreTarget.Revision(var revision) && !has(chosen, revision)) {
            for (Timeline other : all.reversed()) {
                if (has(other, revision)) {
                    throw new IOException(
                            "tenant %s: %s does not contain revision %d. Another timeline has a revision with that number. To restore that one, add --timeline %s."
                                    .formatted(
                                            tenant, describe(chosen), revision, other.id().id()));
                }
            }
        }
        return chosen;
    }

    /// Returns whether a timeline never had a target. If its beginning was pruned, that is known only
    /// for a time at which the earlier timeline was still written.
    private static boolean lacks(Timeline timeline, RestoreTarget target, List<Timeline> earlier) {
        ObjectName first = timeline.objects().first();
        boolean pruned = first.sequence() > 1;
        return switch (target) {
            case RestoreTarget.Latest _ -> false;
            case RestoreTarget.Revision(var revision) ->
                    (!pruned && revision < first.revision())
                            || (revision > Objects.requireNonNull(timeline.newest()).revision()
                                    && earlier.stream().anyMatch(other -> has(other, revision)));
            case RestoreTarget.Time(var second) ->
                    second < first.second()
                            && (!pruned || second <= earlier.getLast().objects().last().second());
        };
    }

    private static boolean has(Timeline timeline, long revision) {
        return timeline.spans().stream()
                .anyMatch(span ->
                        span.first().revision() <= revision && revision <= span.last().revision());
    }

    private static boolean reaches(Timeline timeline, RestoreTarget target) {
        return switch (target) {
            case RestoreTarget.Latest _ -> true;
            case RestoreTarget.Revision(var revision) -> has(timeline, revision);
            case RestoreTarget.Time(var second) -> timeline.objects().first().second() <= second;
        };
    }

    /// Returns whether another timeline could be the true one just as well as the chosen one.
    private boolean competes(Timeline other, Timeline chosen) {
        if (!line.contains(other)) {
            return isDisputed(other);
        }
        return line.indexOf(other) < line.indexOf(chosen)
                && folder.overlap(other, chosen)
                && (!isOfNamedLife(chosen) || isOfNamedLife(other));
    }

    /// Returns whether a timeline has changes from while the owner was away. Only an operator knows
    /// whether that was a drill, or whether the owner is a replaced cluster that has woken up.
    private boolean isDisputed(Timeline timeline) {
        return selection.life() == null
                && owners.cameBy(Owners.Way.RETURNED)
                && !selection.skipped().contains(timeline.id().id())
                && folder.isOnlyOf(displaced, timeline.id())
                && folder.hasOwnChanges(timeline, line);
    }

    private IOException ambiguity(Timeline one, Timeline other) {
        String lives =
                Collections.disjoint(lives(one), lives(other))
                        ? "Choose a cluster with --life %s or --life %s"
                                .formatted(lives(one).getLast(), lives(other).getLast())
                        : "Leave one out with --skip-timeline";
        return new IOException(
                "tenant %s: two clusters have written side by side to this backup, so it has conflicting histories: %s and %s. %s, or choose this tenant's timeline with --timeline. `lattice recover` and `lattice backup list` show both. To settle this for later restores, run `lattice backup now --take-over` against the cluster that you want to keep."
                        .formatted(tenant, describe(one), describe(other), lives));
    }

    private String describe(Timeline timeline) {
        ObjectName last = timeline.objects().last();
        return "timeline %s (cluster incarnation %s, up to revision %d of %s)"
                .formatted(
                        timeline.id().id(),
                        String.join(", ", lives(timeline)),
                        last.revision(),
                        Moments.format(last.savedSecond()));
    }

    /// Returns whether the owner, or a life that contends with it, is known to write a timeline.
    public boolean isLiving(Timeline timeline) {
        return erasureOf(timeline) == null
                && lives(timeline).stream()
                        .filter(life ->
                                life.equals(owners.owner()) || owners.contenders().contains(life))
                        .anyMatch(life ->
                                all.subList(all.indexOf(timeline) + 1, all.size()).stream()
                                        .noneMatch(later ->
                                                lives(later).contains(life)
                                                        && !folder.overlap(timeline, later)));
    }

    /// Returns whether a timeline is known to be dead, and no point from a second on needs it. One that
    /// names no life may be that of an idle cluster.
    public boolean hasExpired(Timeline timeline, long oldestSecond) {
        if (!owners.contenders().isEmpty() || isLiving(timeline) || isDisputed(timeline)) {
            return false;
        }
        ErasureMark erasure = erasureOf(timeline);
        if (erasure != null && erasure.second() < oldestSecond) {
            return true;
        }
        if (folder.lives(timeline.id()).isEmpty()
                || timeline.objects().last().second() > oldestSecond) {
            return false;
        }
        return !line.contains(timeline)
                || line.subList(line.indexOf(timeline) + 1, line.size()).stream()
                        .filter(later ->
                                !folder.lives(later.id()).isEmpty()
                                        && !folder.overlap(timeline, later))
                        .flatMap(later -> later.bases().stream())
                        .anyMatch(base -> base.second() <= oldestSecond);
    }
}
