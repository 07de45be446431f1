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
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes this node's client URLs known to the whole cluster by a replicated command, so that MemberList answers them
/// anywhere. Tries until the state says so, and looks again now and then: a log that is still being replayed may hold what this node told
/// in a former life. Publishing twice the same changes nothing.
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

    /// @param headers told this node's member id
    /// @param scheduler shared by all groups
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

    /// What is to be known of this node. Raft has it at the address by which it was added.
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
                .setLevel(FeatureLevel.own())
                .build();
    }

    void start() {
        scheduler.execute(this::publish);
    }

    /// Finds out which member this node is. Call it when all is applied that was acknowledged before.
    ///
    /// @return completes when it is known: at once, or when a new member has told about itself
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

    /// Whether this node was added by its peer URL, and nobody knows its name yet.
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
