package io.lattice.cli.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.lattice.server.simulation.SimulatedNode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// What an operator may expect after the steps so far. It knows nothing of lives, timelines and owners.
final class Expectations {
    /// Stands for all tenants.
    static final String ALL = "*";

    /// The access that the running cluster has been given, and the part of it that is saved.
    Access access = new Access(Set.of(), Set.of(), false);

    Access savedAccess = access;

    /// The tenants as they were when the cluster was last backed up.
    final Map<String, Served> saved = new TreeMap<>();

    /// The tenants whose saved data the operator has chosen to replace.
    final Set<String> replaced = new TreeSet<>();

    /// The names that were erased or created again, so that their earlier tenants have no claim to certificates.
    final Set<String> ended = new TreeSet<>();

    /// Whether the cluster must be backed up without a take-over.
    boolean entitled = true;

    /// Whether older disks have run beside the backup since the last take-over, so that a restore may ask which to take.
    boolean disputed;

    /// Whether a prune or older disks may have made an earlier time unavailable.
    boolean shortened;

    /// Whether the backup may have more than [#saved], because it has worked for only some tenants.
    boolean partial;

    /// The certificates that were issued and revoked, and whether the cluster was closed. Each certificate begins with the
    /// name of its tenant.
    record Access(Set<String> issued, Set<String> revoked, boolean closed) {
        Access with(Set<String> moreIssued, Set<String> moreRevoked, boolean closing) {
            return new Access(
                    Set.copyOf(Sets.union(issued, moreIssued)),
                    Set.copyOf(Sets.union(revoked, moreRevoked)),
                    closed || closing);
        }
    }

    Expectations copy() {
        Expectations copy = new Expectations();
        copy.access = access;
        copy.savedAccess = savedAccess;
        copy.saved.putAll(saved);
        copy.replaced.addAll(replaced);
        copy.ended.addAll(ended);
        copy.entitled = entitled;
        copy.disputed = disputed;
        copy.shortened = shortened;
        copy.partial = partial;
        return copy;
    }

    /// Forgets what only the lost cluster knew.
    void goBack() {
        access = savedAccess;
        replaced.clear();
        entitled = false;
    }

    /// Nobody reads what is not theirs.
    void checkAccess(SimulatedNode node) {
        for (String certificate : access.issued) {
            assertThat(node.readableBy(certificate))
                    .as("the tenants that %s reads", certificate)
                    .allMatch(tenant ->
                            certificate.startsWith(tenant)
                                    && !access.revoked.contains(certificate));
        }
        assertThat(node.readableBy("stranger"))
                .as("the tenants that a stranger reads")
                .isSubsetOf(access.closed ? List.of() : List.of(SimulatedNode.DEFAULT));
        assertThat(node.readableBy("operator"))
                .as("the tenants that the operator reads")
                .containsExactly(SimulatedNode.DEFAULT);
        Served.by(node)
                .forEach((name, tenant) ->
                        assertThat(tenant.value()).matches("(" + name + "-\\d+ )*"));
    }

    /// A cluster that says that it is backed up has hidden nothing unasked.
    void noteBackup(Map<String, Served> served, boolean whole) {
        assertThat(whole || !entitled).as("the cluster is backed up").isTrue();
        saved.keySet()
                .removeIf(name -> replaced.contains(name) || (whole && replaced.contains(ALL)));
        partial = !whole;
        if (whole) {
            saved.forEach((name, before) ->
                    assertThat(served)
                            .as("the saved %s is not hidden", before)
                            .hasEntrySatisfying(
                                    name,
                                    now -> assertThat(now.value()).startsWith(before.value())));
            saved.putAll(Maps.filterValues(served, tenant -> !tenant.value().isEmpty()));
            savedAccess = access;
            replaced.clear();
            entitled = true;
        }
    }

    /// Returns whether a restore of the newest point has every saved write, and certificates for it.
    boolean isRestoredBy(Map<String, Served> served) {
        return saved.entrySet().stream()
                .allMatch(before -> {
                    Served now = served.getOrDefault(before.getKey(), Served.NONE);
                    return isNewest(before.getKey(), now)
                            && (before.getValue().certificates().isEmpty()
                                    || !now.certificates().isEmpty());
                });
    }

    boolean isNewest(String name, Served now) {
        Served before = saved.get(name);
        return before == null
                || (partial
                        ? now.value().startsWith(before.value())
                        : now.value().equals(before.value()));
    }

    /// Leaves out the numbers of writes and certificates.
    @Override
    public String toString() {
        return List.of(
                        access.closed,
                        access.revoked.equals(savedAccess.revoked),
                        saved.keySet(),
                        replaced,
                        ended,
                        entitled,
                        disputed,
                        shortened,
                        partial)
                .toString();
    }
}
