package io.lattice.gateway.rpc;

import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.statemachine.txn.ResponseHeaders;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.function.LongSupplier;

/// Builds etcd response headers, which carry the cluster ID, this node's member ID, the Raft term
/// and the revision. Thread-safe.
public final class Headers implements ResponseHeaders {
    private final long clusterId;
    private final LongSupplier term;
    private volatile long memberId;

    /// Creates the header factory for this node.
    ///
    /// @param clusterId the cluster ID, which is the same on all nodes
    /// @param nodeId this node's name
    /// @param term supplies the latest Raft term that this node knows
    public Headers(long clusterId, String nodeId, LongSupplier term) {
        this.clusterId = clusterId;
        this.memberId = id(nodeId);
        this.term = term;
    }

    /// Returns this node's member ID.
    public long memberId() {
        return memberId;
    }

    /// Sets the member ID for later headers. A member that was added to the cluster uses the ID
    /// that it was assigned.
    public void answerAs(long id) {
        memberId = id;
    }

    /// Returns a header with the given revision.
    ///
    /// @throws IllegalStateException if the revision is below 1, the first revision; clients resume
    ///     from the revision in a header, so an error is better than an invalid value
    @Override
    public ResponseHeader at(long revision) {
        if (revision < 1) {
            throw new IllegalStateException(
                    "an answer at revision " + revision + ", the lowest is 1");
        }
        return builder().setRevision(revision).build();
    }

    /// Returns a header without a revision, for responses that do not concern a tenant's data.
    public ResponseHeader withoutRevision() {
        return builder().build();
    }

    private ResponseHeader.Builder builder() {
        return ResponseHeader.newBuilder()
                .setClusterId(clusterId)
                .setMemberId(memberId)
                .setRaftTerm(term.getAsLong());
    }

    /// Derives the 64-bit ID that etcd's protocol needs from a name. The ID is the first eight
    /// bytes of the name's SHA-256, so it is the same on every node.
    public static long id(String name) {
        try {
            byte[] digest =
                    MessageDigest.getInstance("SHA-256")
                            .digest(name.getBytes(StandardCharsets.UTF_8));
            return ByteBuffer.wrap(digest).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks SHA-256", e);
        }
    }
}
