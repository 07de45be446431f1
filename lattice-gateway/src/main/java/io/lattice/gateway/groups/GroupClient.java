package io.lattice.gateway.groups;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.lattice.cp.manifest.Manifest;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.peer.DescribeGroupRequest;
import io.lattice.proto.peer.GreetRequest;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.NodeState;
import io.lattice.proto.peer.StepReply;
import io.lattice.proto.peer.StepRequest;
import io.lattice.proto.store.Residence;
import io.lattice.raft.ClusterLife;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Calls `lattice.peer.v1.Groups` for a Raft group: directly if this node serves the group, and
/// otherwise through one of its members. A call that gets no response is repeated until its timeout,
/// which all methods of that service allow.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class GroupClient {
    private static final Duration PAUSE = Duration.ofMillis(20);

    private final MemberChoice members;
    private final GroupsService local;
    private final ClusterLife life;

    public GroupClient(MemberChoice members, GroupsService local, ClusterLife life) {
        this.life = life;
        this.members = members;
        this.local = local;
    }

    /// Returns the life of the cluster whose nodes it calls.
    public ClusterLife life() {
        return life;
    }

    /// Calls a method for a group.
    public <Q, A> A call(String group, MethodDescriptor<Q, A> method, Q request, Duration timeout)
            throws InterruptedException {
        Deadline deadline = Blocking.deadline(timeout);
        String last = "no member is reachable";
        while (!deadline.isExpired()) {
            boolean here = local.serves(group);
            MemberChoice.Member member = here ? null : members.choose(group);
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

    private static boolean mayPass(Status status) {
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> true;
            default -> MemberChoice.isUnserved(status);
        };
    }

    private static String describe(Status status) {
        String text = String.valueOf(status.getDescription());
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED || text.contains("timed out")) {
            return "it may have no majority";
        }
        return text.contains("not served on this port")
                ? "a member runs an older version"
                : text.replaceFirst("^lattice: ", "");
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

    /// Describes a group and some of its keyspaces, linearizably.
    public GroupState describe(String group, List<Integer> keyspaces, Duration timeout)
            throws InterruptedException {
        DescribeGroupRequest request =
                DescribeGroupRequest.newBuilder()
                        .setGroup(group)
                        .addAllKeyspaces(keyspaces)
                        .build();
        return call(group, GroupsGrpc.getDescribeMethod(), request, timeout);
    }

    /// Applies a step of creating, moving or erasing a keyspace.
    ///
    /// @throws RefusalException if the group refuses the step
    public Residence step(String group, int keyspace, ResidenceStep step, Duration timeout)
            throws InterruptedException {
        StepRequest request =
                StepRequest.newBuilder()
                        .setGroup(group)
                        .setKeyspace(keyspace)
                        .setStep(step)
                        .build();
        StepReply reply = call(group, GroupsGrpc.getStepMethod(), request, timeout);
        if (!reply.getRefusal().isEmpty()) {
            throw new RefusalException(Refusal.valueOf(reply.getRefusal()));
        }
        return reply.getResidence();
    }

    /// Returns the states of those nodes that respond in time and belong to this life, by node id.
    ///
    /// @param refresh whether they first read the manifest again
    public Map<String, NodeState> greet(
            Collection<Manifest.Replica> nodes, boolean refresh, Duration timeout)
            throws InterruptedException {
        Map<String, NodeState> states =
                greetAnyLife(nodes, GreetRequest.newBuilder().setRefresh(refresh).build(), timeout);
        states.values().removeIf(this::isStranger);
        return states;
    }

    /// Returns whether a node is known to belong to another life than this node.
    public boolean isStranger(NodeState node) {
        boolean unknown =
                life.id().isEmpty() || (node.hasLife() && node.getLife().getId().isEmpty());
        return !unknown && !life.admits(node.getLife());
    }

    /// Returns the states of those nodes that respond in time, by node id.
    public Map<String, NodeState> greetAnyLife(
            Collection<Manifest.Replica> nodes, GreetRequest request, Duration timeout)
            throws InterruptedException {
        CallOptions timed = CallOptions.DEFAULT.withDeadline(Blocking.deadline(timeout));
        // A node that has just started must not miss a change because the last connection to it
        // failed.
        CallOptions options = request.getRefresh() ? timed.withWaitForReady() : timed;
        Map<String, NodeState> states = new HashMap<>();
        MethodDescriptor<GreetRequest, NodeState> method =
                request.getRemembered()
                        ? GroupsGrpc.getRecallMethod()
                        : GroupsGrpc.getGreetMethod();
        callAll(nodes, method, request, options)
                .forEach((node, state) -> {
                    if (state.getNodeId().equals(node.nodeId())) {
                        states.put(node.nodeId(), state);
                    }
                });
        return states;
    }

    /// Calls a method on several nodes at once, and returns the responses of those that succeed.
    ///
    /// @param options must have a deadline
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
