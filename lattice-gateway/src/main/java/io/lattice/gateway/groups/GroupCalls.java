package io.lattice.gateway.groups;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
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
import org.jspecify.annotations.Nullable;

/// The calls of `lattice.peer.v1.Groups` to a cluster's groups and nodes. A request may arrive more than once, and
/// one whose call has failed may still take effect.
///
/// The methods block, and throw [io.grpc.StatusRuntimeException]. Thread-safe.
public interface GroupCalls {
    /// Returns the life of the cluster whose nodes it calls.
    ClusterLife life();

    /// Calls a method for a group.
    <Q, A> A call(String group, MethodDescriptor<Q, A> method, Q request, Duration timeout)
            throws InterruptedException;

    /// Calls a method on several nodes at once, and returns the responses of those that succeed.
    ///
    /// @param options must have a deadline
    <Q, A> Map<Manifest.Replica, A> callAll(
            Collection<Manifest.Replica> nodes,
            MethodDescriptor<Q, A> method,
            Q request,
            CallOptions options)
            throws InterruptedException;

    /// Describes a group and some of its keyspaces, linearizably.
    default GroupState describe(String group, List<Integer> keyspaces, Duration timeout)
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
    default Residence step(String group, int keyspace, ResidenceStep step, Duration timeout)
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
    default Map<String, NodeState> greet(
            Collection<Manifest.Replica> nodes, boolean refresh, Duration timeout)
            throws InterruptedException {
        Map<String, NodeState> states =
                greetAnyLife(nodes, GreetRequest.newBuilder().setRefresh(refresh).build(), timeout);
        states.values().removeIf(this::isStranger);
        return states;
    }

    /// Returns the state of a node if it responds at an address, or else null. It dials that address even for this node.
    default @Nullable NodeState greetAt(Manifest.Replica node, Duration timeout)
            throws InterruptedException {
        return callAll(
                        List.of(Manifest.Replica.at(node.raftAddress())),
                        GroupsGrpc.getGreetMethod(),
                        GreetRequest.getDefaultInstance(),
                        CallOptions.DEFAULT
                                .withDeadline(Blocking.deadline(timeout))
                                .withWaitForReady())
                .values()
                .stream()
                .filter(state -> state.getNodeId().equals(node.nodeId()))
                .findAny()
                .orElse(null);
    }

    /// Returns whether a node is known to belong to another life than this node.
    default boolean isStranger(NodeState node) {
        boolean unknown =
                life().id().isEmpty() || (node.hasLife() && node.getLife().getId().isEmpty());
        return !unknown && !life().admits(node.getLife());
    }

    /// Returns the states of those nodes that respond in time, by node id.
    default Map<String, NodeState> greetAnyLife(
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
}
