package io.lattice.raft.member;

import io.lattice.proto.peer.ProbeReply;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.function.ToLongFunction;

/// Chooses the public id of a Raft group: the cluster id that its clients see.
///
/// Clients such as Patroni rely on the term never decreasing under one cluster id. Every log starts
/// at the first term, so every log gets its own id, also after a restore and after
/// `--force-new-cluster`. The id is derived from the group id and the random Raft identities of the
/// founders (the initial voters), so the founders need not agree on anything else. A node that
/// joins copies the id.
///
/// There are two exceptions. A log that continues an etcd cluster keeps etcd's id, and starts above
/// etcd's term ([Origin#publicId]). A log that is founded together with a node of version 0.2.0
/// uses that version's id, which is derived from the cluster's name ([#BY_NAME]).
final class PublicIds {
    /// Stands for the id that version 0.2.0 derives from the cluster's name.
    static final long BY_NAME = 0;

    private PublicIds() {}

    /// Returns the id of a log that is being founded.
    ///
    /// @param others the probe responses of the other founders; if one of them would show its
    ///     clients the id derived from the cluster's name, all founders use that id
    static long ofNewLog(UUID group, List<String> founders, Collection<ProbeReply> others) {
        if (others.stream().anyMatch(other -> other.getMembershipVersion() == 0)) {
            return BY_NAME;
        }
        byte[] names = (group + "," + String.join(",", founders)).getBytes(StandardCharsets.UTF_8);
        // The bits of the UUID's version keep this from being 0.
        return UUID.nameUUIDFromBytes(names).getMostSignificantBits();
    }

    /// Returns whether two ids prove that their logs are different. A node that has run version
    /// 0.2.0 may not know its log's id.
    static boolean differ(long one, long other) {
        return one != BY_NAME && other != BY_NAME && one != other;
    }

    /// Returns an id of a log that other nodes have.
    static long ofExistingLog(Collection<ProbeReply> members, ToLongFunction<ProbeReply> idOf) {
        return members.stream()
                .mapToLong(idOf)
                .filter(id -> id != BY_NAME)
                .findFirst()
                .orElse(BY_NAME);
    }
}
