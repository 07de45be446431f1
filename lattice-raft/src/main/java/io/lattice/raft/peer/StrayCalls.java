package io.lattice.raft.peer;

import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Records the Raft requests that reach this node's port, but are addressed to another Raft identity. They show that a
/// cluster has a member at this address, and that this node does not have that member's data. Thread-safe.
public final class StrayCalls {
    /// One such request.
    ///
    /// @param caller the sender's node id
    /// @param member the node id of the member that it was meant for
    /// @param members the Raft addresses of the group's members by node id; empty unless the sender leads
    /// @param nanos when it arrived
    public record Call(
            String caller, String member, UUID group, Map<String, String> members, long nanos) {}

    private final Consumer<Call> listener;
    private volatile @Nullable Call last;
    private volatile boolean connected;

    /// Creates an empty record.
    ///
    /// @param listener receives each call on an event loop, and must not block
    public StrayCalls(Consumer<Call> listener) {
        this.listener = listener;
    }

    void noteConnection() {
        connected = true;
    }

    void note(Call call) {
        last = call;
        listener.accept(call);
    }

    /// Returns whether anybody has connected to the port. A call may follow.
    public boolean hasConnection() {
        return connected;
    }

    /// Returns the latest call, or null.
    public @Nullable Call last() {
        return last;
    }
}
