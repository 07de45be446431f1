package io.lattice.raft.member;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Chooses the [variant][io.lattice.statemachine.backup.EtcdVariants] with which the voters of an
/// etcd cluster found their group. Safety does not depend on the choice, because only equal states
/// found a group ([Origin]). A member that ends with another variant fetches the group's state.
///
/// @param own this member's current copy
/// @param others the copies of the responding voters that have the same data
public record VariantChoice(Copy own, List<Copy> others) {
    /// How a member holds its variant.
    public enum Hold {
        /// It comes from the member's own files.
        OWN,
        /// It comes from another member, and a crash would lose it.
        ADOPTED,
        /// It is on the member's disk, and the member neither changes nor offers it any more.
        FINAL
    }

    /// One member's converted state, by its name.
    public record Copy(String name, Hold hold) {}

    /// Returns the state to take, among those that can be had. Final copies count first, and then all.
    ///
    /// @param original the state that this member's own files yield
    public String best(String original) {
        return Stream.concat(Stream.of(original), open().map(Copy::name))
                .max(
                        Comparator.<String>comparingLong(name ->
                                        holders(name).filter(it -> it.hold == Hold.FINAL).count())
                                .thenComparingLong(name -> holders(name).count())
                                .thenComparing(Comparator.naturalOrder()))
                .orElseThrow();
    }

    /// Returns whether a member that can still change its variant has another one than this member.
    public boolean isDisputed() {
        return open().anyMatch(it -> !it.name.equals(own.name));
    }

    /// Returns whether this member may make its copy final. The source of a variant waits until a
    /// majority cannot lose it, so that it can offer it again after their crash.
    public boolean isSettled(int voters) {
        return !isDisputed()
                && 2
                                * holders(own.name)
                                        .filter(it ->
                                                own.hold == Hold.ADOPTED || it.hold != Hold.ADOPTED)
                                        .count()
                        > voters;
    }

    private Stream<Copy> open() {
        return all().filter(it -> it.hold != Hold.FINAL);
    }

    private Stream<Copy> holders(String name) {
        return all().filter(it -> it.name.equals(name));
    }

    private Stream<Copy> all() {
        return Stream.concat(Stream.of(own), others.stream());
    }
}
