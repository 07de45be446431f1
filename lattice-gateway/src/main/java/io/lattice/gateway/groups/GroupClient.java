package io.lattice.gateway.groups;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.lattice.cp.manifest.Manifest;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.GroupHandle;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Calls `lattice.peer.v1.Groups` for a Raft group: directly if this node has a healthy member, and
/// otherwise through one of its members. A call that gets no response is repeated until its timeout,
/// which all methods of that service allow.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class GroupClient implements GroupCalls {
    private static final Duration PAUSE = Duration.ofMillis(20);

    private final MemberChoice members;
    private final GroupsService local;
    private final ClusterLife life;

    public GroupClient(MemberChoice members, GroupsService local, ClusterLife life) {
        this.life = life;
        this.members = members;
        this.local = local;
    }

    @Override
    public ClusterLife life() {
        return life;
    }

    @Override
    public <Q, A> A call(String group, MethodDescriptor<Q, A> method, Q request, Duration timeout)
            throws InterruptedException {
        Deadline deadline = Blocking.deadline(timeout);
        String last = "no member is reachable";
        while (!deadline.isExpired()) {
            GroupHandle.Member healthy = local.relayTarget(group);
            boolean here = healthy == null && local.serves(group);
            MemberChoice.Member member = here ? null : choose(group, healthy);
            try {
                if (here) {
                    return local.call(method, request, deadline);
                }
                if (member != null) {
                    return call(
                            member.channel(),
                            method,
                            request,
                            CallOptions.DEFAULT.withDeadline(deadline));
                }
            } catch (StatusRuntimeException e) {
                if (!mayPass(e.getStatus())) {
                    throw e;
                }
                last = describe(e.getStatus());
                if (member != null) {
                    members.avoid(member);
                }
            }
            Thread.sleep(PAUSE);
        }
        throw Status.UNAVAILABLE
                .withDescription("lattice: group %s does not respond: %s".formatted(group, last))
                .asRuntimeException();
    }

    private MemberChoice.@Nullable Member choose(
            String group, GroupHandle.@Nullable Member healthy) {
        return healthy == null ? members.choose(group) : members.connected(group, healthy);
    }

    private static boolean mayPass(Status status) {
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> true;
            default -> MemberChoice.isUnserved(status);
        };
    }

    private static String describe(Status status) {
        String text = String.valueOf(status.getDescription());
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED
                || text.startsWith("etcdserver: request timed out")) {
            return "it may have no majority";
        }
        return text.replaceFirst("^lattice: ", "");
    }

    private static <Q, A> A call(
            Channel channel, MethodDescriptor<Q, A> method, Q request, CallOptions options)
            throws InterruptedException {
        try {
            return ClientCalls.blockingUnaryCall(channel, method, options, request);
        } catch (StatusRuntimeException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException(e.getMessage());
            }
            throw e;
        }
    }

    @Override
    public <Q, A> Map<Manifest.Replica, A> callAll(
            Collection<Manifest.Replica> nodes,
            MethodDescriptor<Q, A> method,
            Q request,
            CallOptions options)
            throws InterruptedException {
        Deadline deadline = Objects.requireNonNull(options.getDeadline());
        return Blocking.askAll(
                nodes,
                node -> {
                    Channel channel = members.channelTo(node);
                    return channel == null
                            ? local.call(method, request, deadline)
                            : call(channel, method, request, options);
                });
    }

    /// Tries a member first in later calls for its group.
    public void prefer(String group, String nodeId) {
        members.noteLeader(group, nodeId);
    }
}
