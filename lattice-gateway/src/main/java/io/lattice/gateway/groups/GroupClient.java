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
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Calls `lattice.peer.v1.Groups` for a Raft group: directly if this node serves the group, and
/// otherwise through one of its members. A call that gets no response is repeated until its timeout,
/// which all methods of that service allow.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class GroupClient {
    private static final Duration PAUSE = Duration.ofMillis(20);

    private final MemberChoice members;
    private final GroupsService local;

    public GroupClient(MemberChoice members, GroupsService local) {
        this.members = members;
        this.local = local;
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

    /// Returns the states of those nodes that respond in time, by node id.
    ///
    /// @param refresh whether they first read the manifest again
    public Map<String, NodeState> greet(
            Collection<Manifest.Replica> nodes, boolean refresh, Duration timeout)
            throws InterruptedException {
        GreetRequest request = GreetRequest.newBuilder().setRefresh(refresh).build();
        Deadline deadline = Blocking.deadline(timeout);
        CallOptions timed = CallOptions.DEFAULT.withDeadline(deadline);
        // A node that has just started must not miss a change because the last connection to it
        // failed.
        CallOptions options = refresh ? timed.withWaitForReady() : timed;
        Map<String, NodeState> states = new HashMap<>();
        Blocking.askAll(
                        nodes,
                        node -> {
                            Channel channel = members.channelTo(node);
                            return channel == null
                                    ? local.call(GroupsGrpc.getGreetMethod(), request, deadline)
                                    : call(channel, GroupsGrpc.getGreetMethod(), request, options);
                        })
                .forEach((node, state) -> {
                    if (state.getNodeId().equals(node.nodeId())) {
                        states.put(node.nodeId(), state);
                    }
                });
        return states;
    }
}
