package io.lattice.server.placement;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.Route;
import io.lattice.proto.admin.TenantCopy;
import io.lattice.proto.admin.TenantProblem;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.Keyspace;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Compares where a tenant should be with what the groups hold under its name. The two differ after
/// a group or the catalog has gone back in time. Of the copies with the tenant's id, the one with the
/// highest epoch is the tenant.
///
/// @param group the group that the tenant's document names
record Whereabouts(String group, Route route, NameSurvey found) {
    /// Returns whether the tenant's group has it, and no other group has a later copy.
    boolean isInPlace() {
        return isInGroup() && later() == null;
    }

    private boolean isInGroup() {
        KeyspaceState own = found.groups().get(group);
        return own != null
                && (route.leadsTo(own.getResidence())
                        || route.adopts(own.getResidence(), own.getUsed()));
    }

    /// Returns all data under the name. If the group lacks the tenant, that includes the complete copy
    /// of a move that was never opened, which may be all that is left.
    List<TenantCopy> copies() {
        boolean lacking = !isInGroup();
        return found.copies(residence ->
                Keyspace.isResident(residence)
                        || (lacking
                                && residence.getState() == Residence.State.INCOMING
                                && residence.getWhole()));
    }

    /// Returns the data of other owners of the name.
    List<TenantCopy> foreign() {
        return copies().stream().filter(copy -> !owns(copy)).toList();
    }

    boolean owns(TenantCopy copy) {
        return copy.getTenantId().equals(route.tenantId());
    }

    @Nullable TenantCopy copyIn(String holder) {
        return copies().stream()
                .filter(copy -> copy.getGroup().equals(holder))
                .findAny()
                .orElse(null);
    }

    /// Returns the tenant's newest copy, or null if no group has data of it.
    @Nullable TenantCopy newest() {
        return copies().stream()
                .filter(this::owns)
                .max(
                        Comparator.comparingLong(this::epoch)
                                .thenComparing(copy -> copy.getGroup().equals(group))
                                .thenComparingLong(TenantCopy::getRevision))
                .orElse(null);
    }

    /// A restored copy has no epoch until its group has adopted it.
    private long epoch(TenantCopy copy) {
        return copy.getSince() == 0 && copy.getGroup().equals(group)
                ? route.since()
                : copy.getSince();
    }

    /// Returns the copy that another group has got no earlier than the document was written, or null.
    @Nullable TenantCopy later() {
        TenantCopy newest = newest();
        return newest != null
                        && !newest.getGroup().equals(group)
                        && newest.getSince() >= route.since()
                ? newest
                : null;
    }

    /// Says what is wrong and which command repairs it. Returns null if nothing is wrong, or if the
    /// tenant's group has not responded.
    @Nullable TenantProblem problem() {
        if (!found.groups().containsKey(group)) {
            return null;
        }
        if (isInPlace()) {
            return surplus();
        }
        TenantCopy newest = newest();
        if (newest != null) {
            return problem(
                    "is assigned to group %s (routing epoch %d), but its newest copy is in group %s (routing epoch %d). It has data %s"
                            .formatted(
                                    group,
                                    route.since(),
                                    newest.getGroup(),
                                    newest.getSince(),
                                    NameSurvey.describe(copies())),
                    "To serve the newest copy, run %s.".formatted(keep(newest)));
        }
        List<TenantCopy> foreign = foreign();
        if (!foreign.isEmpty()) {
            return problem(
                    "serves no clients, because the data %s belongs to a different tenant that had the same name"
                            .formatted(NameSurvey.describe(foreign)),
                    "To erase that data, run %s. To give it to this tenant's clients instead, run %s, with --identity if other clients should get it."
                            .formatted(erase(foreign.getFirst()), keep(foreign.getFirst())));
        }
        return problem(
                "is missing from its group, and serves no clients",
                "If it had no data, `lattice tenant create %1$s` lets it start empty. Otherwise run `lattice backup restore --tenant %1$s --into %1$s` with --from and the backup's location."
                        .formatted(found.name()));
    }

    /// Returns the [#problem], or else says that the tenant waits for its restored group. That needs no
    /// repair, but the cluster is not healthy yet.
    @Nullable TenantProblem problemOrDelay() {
        TenantProblem problem = problem();
        if (problem != null || !isInPlace() || route.leadsTo(found.residence(group))) {
            return problem;
        }
        return problem(
                "was restored, and serves no clients yet",
                "It begins to serve a few seconds after all members of group %s have started, unless upgrade.held_level is below 4."
                        .formatted(group));
    }

    private @Nullable TenantProblem surplus() {
        return copies().stream()
                .filter(copy -> !copy.getGroup().equals(group))
                .findFirst()
                .map(copy ->
                        problem(
                                "is in group %s at revision %d, but there is also %s %s, which is neither served nor backed up"
                                        .formatted(
                                                group,
                                                Objects.requireNonNull(found.groups().get(group))
                                                        .getRevision(),
                                                owns(copy)
                                                        ? "a stale copy"
                                                        : "data of a different tenant with the same name",
                                                NameSurvey.describe(List.of(copy))),
                                "To erase that copy, run %s.".formatted(erase(copy))))
                .orElse(null);
    }

    private TenantProblem problem(String text, String advice) {
        return TenantProblem.newBuilder()
                .setTenant(found.name())
                .setText("Tenant %s %s.".formatted(found.name(), text))
                .setAdvice(advice)
                .build();
    }

    private String keep(TenantCopy copy) {
        return "`lattice tenant create %s --keep-data --group %s`"
                .formatted(found.name(), copy.getGroup());
    }

    private String erase(TenantCopy copy) {
        return "`lattice tenant erase %s --data-in %s`".formatted(found.name(), copy.getGroup());
    }

    /// Returns the refusal of an operation that the tenant's problem is in the way of.
    StatusRuntimeException refusal() {
        TenantProblem problem = Objects.requireNonNull(problem());
        return ClusterCatalog.refusal(
                Status.FAILED_PRECONDITION,
                "nothing was changed. %s %s".formatted(problem.getText(), problem.getAdvice()));
    }
}
