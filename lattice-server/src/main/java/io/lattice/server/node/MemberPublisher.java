package io.lattice.server.node;

import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.MemberIds;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.PublishMember;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Publishes this node's member details, such as its client URLs, through a replicated command, so
/// that MemberList returns them on every node. It retries until the replicated state contains the
/// details. It then keeps checking periodically, because log replay may overwrite them with details
/// from an earlier run of this node. Publishing is idempotent.
final class MemberPublisher {
    private static final Logger LOG = LoggerFactory.getLogger(MemberPublisher.class);
    private static final long RETRY_MS = 500;
    private static final long POLL_MS = 5_000;

    private final GroupHandle group;
    private final Headers headers;
    private final LatticeConfig config;
    private final Placement placement;
    private final ScheduledExecutorService scheduler;
    private final CompletableFuture<Void> published = new CompletableFuture<>();
    private volatile boolean stopping;

    /// Creates the publisher of one group.
    ///
    /// @param headers receives this node's member id for the response headers
    /// @param scheduler the scheduler that all groups share
    MemberPublisher(
            GroupHandle group,
            Headers headers,
            LatticeConfig config,
            Placement placement,
            ScheduledExecutorService scheduler) {
        this.group = group;
        this.headers = headers;
        this.config = config;
        this.placement = placement;
        this.scheduler = scheduler;
    }

    /// Returns the details to publish. The Raft address is the one under which the node was added.
    private PublishMember details() {
        String raftId = group.view().raftId();
        String address = group.view().addressOf(raftId);
        String name = config.cluster().memberName();
        return PublishMember.newBuilder()
                .setNodeId(config.cluster().nodeId())
                .setName(name.equals(config.cluster().nodeId()) ? "" : name)
                .setMemberId(Headers.id(raftId))
                .setRaftId(raftId)
                .setRaftAddress(address == null ? placement.self().raftAddress() : address)
                .addAllClientUrls(placement.clientUrls(config))
                .setLevel(config.admin().allowedLevel())
                .build();
    }

    void start() {
        scheduler.execute(this::publish);
    }

    /// Determines this node's member id. Must be called after all previously acknowledged writes
    /// have been applied.
    ///
    /// @return a future that completes when the id is known: immediately, or for a newly added
    ///     member after it has published its details
    CompletableFuture<Void> identify() {
        return isNew() ? published.thenRun(this::answerAsMember) : known();
    }

    private CompletableFuture<Void> known() {
        answerAsMember();
        return CompletableFuture.completedFuture(null);
    }

    private void answerAsMember() {
        headers.answerAs(MemberIds.of(group, group.view().raftId()));
    }

    /// Returns whether this node was added by its peer URL and has not published its name yet.
    private boolean isNew() {
        AgreedMembers agreed = group.agreedMembers();
        return !agreed.isEmpty() && agreed.ofNode(config.cluster().nodeId()).isEmpty();
    }

    private void publish() {
        if (stopping) {
            return;
        }
        PublishMember details = details();
        if (isPublished(details)) {
            published.complete(null);
            again(POLL_MS);
            return;
        }
        group.proposer()
                .propose(
                        Command.newBuilder().setPublishMember(details).build(),
                        new Proposer.Completion() {
                            @Override
                            public void done(Outcome outcome) {
                                LOG.debug("published {}", details);
                                published.complete(null);
                                again(POLL_MS);
                            }

                            @Override
                            public void failed(ProposalFailure failure) {
                                LOG.debug("not published yet: {}", failure);
                                again(RETRY_MS);
                            }
                        });
    }

    private boolean isPublished(PublishMember details) {
        try (ReadView view = group.store().view()) {
            return details.equals(view.members().get(details.getNodeId()));
        } catch (StoreUnavailableException e) {
            // A snapshot is being installed, with or without this record: publishing again does no
            // harm.
            LOG.debug("can't tell whether this member is published", e);
            return false;
        }
    }

    private void again(long afterMs) {
        if (!stopping) {
            var _ = scheduler.schedule(this::publish, afterMs, TimeUnit.MILLISECONDS);
        }
    }

    void stop() {
        stopping = true;
    }
}
