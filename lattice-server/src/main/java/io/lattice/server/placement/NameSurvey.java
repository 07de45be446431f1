package io.lattice.server.placement;

import io.lattice.proto.admin.TenantCopy;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// What the groups hold under one name, whoever owns it.
///
/// @param groups the name's keyspace in each group that has responded
record NameSurvey(String name, SortedMap<String, KeyspaceState> groups) {
    /// Takes one name out of the groups' responses.
    ///
    /// @param index the position of its keyspace in the requests
    static NameSurvey of(String name, Map<String, GroupState> states, int index) {
        SortedMap<String, KeyspaceState> groups = new TreeMap<>();
        states.forEach((group, state) -> groups.put(group, state.getKeyspaces(index)));
        return new NameSurvey(name, groups);
    }

    /// Returns the residence in a group that has responded.
    Residence residence(String group) {
        return Objects.requireNonNull(groups.get(group)).getResidence();
    }

    /// Returns the groups of a catalog that have not responded.
    List<String> silentGroups(CatalogStore.Version read) {
        return read.draft().groupNames().stream()
                .filter(group -> !groups.containsKey(group))
                .toList();
    }

    /// Returns the data that belongs to a group.
    List<TenantCopy> copies() {
        return copies(Keyspace::isResident);
    }

    List<TenantCopy> copies(Predicate<Residence> counts) {
        List<TenantCopy> copies = new ArrayList<>();
        groups.forEach((group, state) -> {
            Residence residence = state.getResidence();
            if (state.getUsed() && counts.test(residence)) {
                copies.add(
                        TenantCopy.newBuilder()
                                .setGroup(group)
                                .setTenantId(residence.getTenantId())
                                .setSince(residence.getSince())
                                .setRevision(state.getRevision())
                                .setStoredBytes(state.getStoredBytes())
                                .build());
            }
        });
        return copies;
    }

    long highestEpoch() {
        return groups.values().stream()
                .mapToLong(state -> Keyspace.highestEpoch(state.getResidence()))
                .max()
                .orElse(0);
    }

    /// Returns whether a group has once had data under this name, and has given it up.
    boolean wasUsed() {
        return groups.values().stream()
                .anyMatch(state -> state.getResidence().getState() == Residence.State.GONE);
    }

    /// Names copies in a message.
    static String describe(List<TenantCopy> copies) {
        return copies.stream()
                .map(copy ->
                        "in group %s at revision %d".formatted(copy.getGroup(), copy.getRevision()))
                .collect(Collectors.joining(" and "));
    }
}
