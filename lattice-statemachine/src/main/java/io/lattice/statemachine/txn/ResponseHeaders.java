package io.lattice.statemachine.txn;

import io.lattice.proto.etcdserverpb.ResponseHeader;

/// Creates response headers. The store knows only the revision. The responding member and its Raft
/// term are known to the layer that serves the request, so that layer supplies this factory.
///
/// It may be called on any thread. It must be fast, because responses to commands are built on the
/// apply thread.
@FunctionalInterface
public interface ResponseHeaders {
    /// Creates headers that contain only a revision, like those nested in a transaction's response.
    ResponseHeaders REVISION_ONLY =
            revision -> ResponseHeader.newBuilder().setRevision(revision).build();

    /// Returns the header for a response at the given revision.
    ResponseHeader at(long revision);
}
