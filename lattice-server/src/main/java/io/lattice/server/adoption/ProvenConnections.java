package io.lattice.server.adoption;

import io.grpc.StatusRuntimeException;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.peer.SourceMark;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// This node's connections that are known to lead to the followed etcd. A restored etcd can have the same IDs, revision
/// and hash as the original, but its Raft log does not grow when the original's does. A new connection is therefore
/// compared with a proven one, on this node or another. A snapshot proves the first one of a lineage. Thread-safe.
final class ProvenConnections {
    private static final Logger LOG = LoggerFactory.getLogger(ProvenConnections.class);

    private static final int ROUNDS = 3;
    private static final Duration MARK_TIMEOUT = Duration.ofSeconds(2);

    private final OtherNodes others;

    /// The lineage for which each connection was proven.
    private final Map<SourceConnection, Long> lineages = new ConcurrentHashMap<>();

    /// The proven connections of the group's other nodes.
    interface OtherNodes {
        /// Has another node run [ProvenConnections#mark], and returns empty if none can.
        Optional<SourceMark> mark(long lineage) throws InterruptedException;
    }

    ProvenConnections(OtherNodes others) {
        this.others = others;
    }

    void add(SourceConnection connection, long lineage) {
        lineages.keySet().removeIf(known -> !known.isOpen());
        lineages.put(connection, lineage);
    }

    boolean contains(SourceConnection connection, long lineage) {
        return Objects.equals(lineages.get(connection), lineage) && connection.isOpen();
    }

    /// Returns true if a connection leads to the same etcd as the proven ones, and false if none of those responds.
    ///
    /// @throws SourceException if it leads to another etcd
    boolean isInStep(SourceConnection candidate, long lineage)
            throws SourceException, InterruptedException {
        SourceMember member = candidate.member();
        Optional<SourceMark> before = markOnAnyNode(lineage);
        for (int round = 0; round < ROUNDS && before.isPresent(); round++) {
            // After a linearizable read, the member has every entry that was committed before.
            var _ = member.revision();
            SourceMark found = position(member.status());
            Optional<SourceMark> after = markOnAnyNode(lineage);
            if (after.isPresent() && !isBetween(before.get(), found, after.get())) {
                throw new SourceException(
                        member.endpoint()
                                + ": this endpoint leads to another etcd with the same cluster ID, such as a restored copy, while the etcd that Lattice follows is still running. Check where the endpoint points.");
            }
            before = after;
        }
        return before.isPresent();
    }

    private static boolean isBetween(SourceMark before, SourceMark found, SourceMark after) {
        return before.getRaftIndex() <= found.getRaftIndex()
                && found.getRaftIndex() < after.getRaftIndex()
                && before.getRevision() <= found.getRevision()
                && found.getRevision() <= after.getRevision();
    }

    private Optional<SourceMark> markOnAnyNode(long lineage) throws InterruptedException {
        Optional<SourceMark> own = mark(lineage);
        return own.isPresent() ? own : others.mark(lineage);
    }

    /// Adds an entry to etcd's Raft log, and returns its position afterwards. That is empty if no proven connection responds.
    Optional<SourceMark> mark(long lineage) {
        Set<SourceConnection> untried = new HashSet<>(lineages.keySet());
        untried.removeIf(connection -> !contains(connection, lineage));
        while (!untried.isEmpty()) {
            SourceConnection connection = Collections.min(untried, SourceConnection.MOST_RELIABLE);
            untried.remove(connection);
            try {
                SourceMark mark = markThrough(connection.member());
                if (connection.isOpen()) {
                    return Optional.of(mark);
                }
            } catch (StatusRuntimeException e) {
                LOG.debug("{} proves no other connection", connection.member().endpoint(), e);
                connection.noteFailure();
            }
        }
        return Optional.empty();
    }

    /// The status of authentication takes a Raft entry, but changes nothing.
    private static SourceMark markThrough(SourceMember member) {
        var _ = member.authStatus(MARK_TIMEOUT);
        return position(member.status(MARK_TIMEOUT));
    }

    private static SourceMark position(StatusResponse status) {
        return SourceMark.newBuilder()
                .setRaftIndex(status.getRaftIndex())
                .setRevision(status.getHeader().getRevision())
                .build();
    }
}
