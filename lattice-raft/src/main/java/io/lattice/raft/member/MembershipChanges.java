package io.lattice.raft.member;

import io.lattice.raft.ratis.MemberSet;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.ratis.RatisCalls;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.util.JavaUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Changes the Raft configuration of a group that this node leads.
///
/// Each change is a compare-and-set: it names the configuration that it was derived from, and takes
/// effect only if that is still the committed one. Callers therefore need no lock. A caller whose
/// change is refused derives it again.
///
/// Thread-safe. A call may wait for Ratis' lock, so it must not run on an event loop.
record MembershipChanges(RatisCalls calls, RaftView view) {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipChanges.class);

    /// Returns the configuration if this node leads and may change it now.
    Optional<RaftConfiguration> changeable() {
        RaftConfiguration configuration = view.configuration();
        return view.isReadyLeader() && view.isInForce(configuration)
                ? Optional.of(configuration)
                : Optional.empty();
    }

    /// Adds members, removes members, or changes their addresses.
    ///
    /// @return a future that completes with whether the change was committed; it never completes
    ///     exceptionally
    CompletableFuture<Boolean> change(MemberSet current, MemberSet changed) {
        LOG.info("changing the members from {} to {}", current, changed);
        return begin(current, changed)
                .handle((reply, e) -> {
                    Throwable cause =
                            e == null
                                    ? reply.getException()
                                    : JavaUtils.unwrapCompletionException(e);
                    if (cause == null) {
                        LOG.info("the members are {}", changed);
                    } else {
                        LOG.warn(
                                "could not change the group's members to {}: {} (if this repeats, check with `lattice status` that the members are running and reach each other)",
                                changed,
                                cause.getMessage());
                    }
                    return cause == null;
                });
    }

    private CompletableFuture<RaftClientReply> begin(MemberSet current, MemberSet changed) {
        try {
            return calls.changeMembers(current, changed);
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /// Promotes a listener (a non-voting member) to voter, or demotes a voter to listener.
    ///
    /// @param listener whether the member becomes a listener
    void changeRole(RaftConfiguration current, RaftPeer member, boolean listener) {
        MemberSet changed = MemberSet.of(current).without(member).with(member, listener);
        if (RatisCalls.changeRole(view.division(), current, changed)) {
            LOG.info(
                    "{} becomes a {}: the members are to be {}",
                    member.getId(),
                    listener ? "learner" : "voter",
                    changed);
        }
    }
}
