package io.lattice.server.placement;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.peer.DescribeGroupRequest;
import io.lattice.proto.peer.GreetRequest;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.peer.NodeState;
import io.lattice.proto.peer.StepReply;
import io.lattice.proto.peer.StepRequest;
import io.lattice.proto.store.Residence;
import io.lattice.raft.ClusterLife;
import io.lattice.server.simulation.LossyNetwork;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.move.MoveGroups;
import io.lattice.statemachine.move.MoveTurn;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.DataHash;
import io.lattice.statemachine.query.DataPart;
import io.lattice.statemachine.txn.Outcome;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Groups that each consist of one real store, behind a [LossyNetwork]. Their voters are only names, which follow the
/// documents when the test says so. All nodes run and have room.
final class StoreGroups implements GroupCalls {
    private final ClusterLife life = new ClusterLife();
    private final LossyNetwork network;
    private final Map<String, StoreDriver> stores;
    private final Map<String, Set<String>> voters = new TreeMap<>();

    StoreGroups(LossyNetwork network, Map<String, StoreDriver> stores) {
        this.network = network;
        this.stores = new TreeMap<>(stores);
    }

    /// Returns the groups that respond.
    Set<String> names() {
        return stores.keySet();
    }

    void lose(String group) {
        stores.remove(group);
    }

    StoreDriver driver(String group) {
        return Objects.requireNonNull(stores.get(group));
    }

    KeyspaceState state(String group, int keyspace) {
        StateStore store = driver(group).store();
        return GroupHandlers.stateOf(store, store.keyspaces().get(keyspace));
    }

    Set<String> voters(String group) {
        return voters.getOrDefault(group, Set.of());
    }

    /// Gives each group the voters of a manifest, and checks that none leaves before its successor votes.
    void follow(Manifest manifest) {
        manifest.groups()
                .forEach((name, group) -> {
                    Set<String> wanted =
                            group.voters().stream()
                                    .map(Manifest.Replica::nodeId)
                                    .collect(Collectors.toSet());
                    if (!wanted.containsAll(voters(name))) {
                        assertThat(voters(name))
                                .as("the voters of %s when one of them leaves", name)
                                .containsAll(wanted);
                    }
                    voters.put(name, wanted);
                });
    }

    @Override
    public ClusterLife life() {
        return life;
    }

    @Override
    public <Q, A> A call(String group, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        if (!stores.containsKey(group)) {
            throw LossyNetwork.silence(group);
        }
        Message answer =
                switch (request) {
                    case StepRequest step ->
                            network.carry(
                                    group, step.getStep().getStepCase().name(), () -> apply(step));
                    case DescribeGroupRequest asked ->
                            network.carry(group, "Describe", () -> groupState(asked));
                    default -> throw new AssertionError("unexpected call of " + method);
                };
        return response(method, answer);
    }

    @Override
    public <Q, A> Map<Manifest.Replica, A> callAll(
            Collection<Manifest.Replica> nodes,
            MethodDescriptor<Q, A> method,
            Q request,
            CallOptions options)
            throws InterruptedException {
        String probed = ((GreetRequest) request).getProbedGroup();
        return Blocking.askAll(
                nodes,
                node ->
                        response(
                                method,
                                network.carry(
                                        node.nodeId(), "Greet", () -> nodeState(node, probed))));
    }

    private static <A> A response(MethodDescriptor<?, A> method, Message message) {
        return method.parseResponse(message.toByteString().newInput());
    }

    private NodeState nodeState(Manifest.Replica node, String probed) {
        return NodeState.newBuilder()
                .setNodeId(node.nodeId())
                .setFeatureLevel(FeatureLevel.own())
                .setFreeBytes(Long.MAX_VALUE)
                .setFreeGroups(Integer.MAX_VALUE)
                .setReachesGroup(stores.containsKey(probed))
                .build();
    }

    private GroupState groupState(DescribeGroupRequest request) {
        GroupState.Builder group =
                GroupState.newBuilder()
                        .setFeatureLevel(FeatureLevel.own())
                        .addAllVoters(voters(request.getGroup()));
        request.getKeyspacesList().forEach(id -> group.addKeyspaces(state(request.getGroup(), id)));
        return group.build();
    }

    private StepReply apply(StepRequest request) {
        Outcome outcome =
                driver(request.getGroup())
                        .apply(
                                Command.newBuilder()
                                        .setKeyspace(request.getKeyspace())
                                        .setResidenceStep(request.getStep())
                                        .build());
        return outcome instanceof Outcome.Refused(var refusal)
                ? StepReply.newBuilder().setRefusal(refusal.name()).build()
                : StepReply.newBuilder()
                        .setResidence((Residence) ((Outcome.Applied) outcome).response())
                        .build();
    }

    /// Returns a mover's access to two groups.
    MoveGroups between(String source, String target, int keyspace) {
        return new MoveGroups() {
            @Override
            public StateStore store() {
                return driver(source).store();
            }

            @Override
            public Residence atSource(ResidenceStep step) throws InterruptedException {
                return step(source, keyspace, step, MoveTurn.STEP_TIMEOUT);
            }

            @Override
            public Residence atTarget(ResidenceStep step, Duration timeout)
                    throws InterruptedException {
                return step(target, keyspace, step, timeout);
            }

            @Override
            public int hashAtTarget(DataPart.Keys keys, long revision) {
                try (ReadView view = driver(target).store().view()) {
                    return DataHash.of(view, keyspace, revision, keys, false, 1_000, 1 << 20)
                            .orElseThrow();
                }
            }
        };
    }
}
