package io.lattice.it.differential;

import com.google.protobuf.Message;
import java.util.concurrent.CompletableFuture;

/// A server or cluster whose responses a differential test compares.
public interface Store {
    /// Returns the store's name in reports.
    String name();

    /// Returns the number of members that accept requests.
    int members();

    /// Sends a request with plain revisions to one member; never completes exceptionally.
    CompletableFuture<StoreReply> send(int member, Call call, Message request);
}
