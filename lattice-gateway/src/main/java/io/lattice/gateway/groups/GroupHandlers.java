package io.lattice.gateway.groups;

import io.grpc.Deadline;
import io.grpc.Status;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.peer.DescribeGroupRequest;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.HashCopyRequest;
import io.lattice.proto.peer.HashReply;
import io.lattice.proto.peer.HashRequest;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.peer.StepReply;
import io.lattice.proto.peer.StepRequest;
import io.lattice.proto.store.Residence;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.DataHash;
import io.lattice.statemachine.query.DataPart;
import io.lattice.statemachine.txn.RefusalException;
import java.util.OptionalInt;
import java.util.function.Predicate;

/// Serves the methods of `lattice.peer.v1.Groups` that step and describe the keyspaces of a group.
public final class GroupHandlers {
    /// The limits on a range of keys that is hashed. The mover sends far smaller ranges.
    private static final int HASHED_KEYS_MAX = 50_000;

    private static final long HASHED_BYTES_MAX = 64 << 20;

    private final GroupsService service;
    private final Predicate<String> uncompared;

    private GroupHandlers(GroupsService service, Predicate<String> uncompared) {
        this.uncompared = uncompared;
        this.service = service;
    }

    /// Adds the handlers to the service.
    ///
    /// @param uncompared tests whether a group's log may still serve superseded copies
    public static void addTo(GroupsService service, Predicate<String> uncompared) {
        GroupHandlers handlers = new GroupHandlers(service, uncompared);
        service.handle(GroupsGrpc.getStepMethod(), handlers::step);
        service.handle(GroupsGrpc.getDescribeMethod(), handlers::describe);
        service.handle(GroupsGrpc.getHashCopyMethod(), handlers::hash);
    }

    /// Checks that all members of a group know how to create, move and erase tenants.
    public static void requireUpgraded(String group, int featureLevel) {
        requireLevel(group, featureLevel, FeatureLevel.TENANTS);
    }

    /// Checks that all members of a group have a feature level.
    public static void requireLevel(String group, int featureLevel, int needed) {
        if (featureLevel < needed) {
            throw Status.UNAVAILABLE
                    .withDescription(
                            "lattice: group %s is at feature level %d, but this operation needs level %d. Upgrade all its members to this version, and remove upgrade.held_level if it is set. The level then rises by itself shortly afterwards."
                                    .formatted(group, featureLevel, needed))
                    .asRuntimeException();
        }
    }

    private StepReply step(StepRequest request, Deadline deadline) throws InterruptedException {
        if (request.getStep().getStepCase() == ResidenceStep.StepCase.STEP_NOT_SET) {
            // Every replica would stop at such an entry.
            throw Status.INVALID_ARGUMENT
                    .withDescription(
                            "lattice: the request has a kind of step that this node does not know. Check that the caller and this node run the same version.")
                    .asRuntimeException();
        }
        String name = request.getGroup();
        try {
            GroupHandle group = service.member(name);

            Residence residence =
                    apply(name, group, request.getKeyspace(), request.getStep(), deadline);
            return StepReply.newBuilder().setResidence(residence).build();
        } catch (RefusalException e) {
            return StepReply.newBuilder().setRefusal(e.refusal().name()).build();
        }
    }

    /// Applies a step through this node's member of a group.
    ///
    /// @throws RefusalException if the group refuses the step
    public static Residence apply(
            String name, GroupHandle group, int keyspace, ResidenceStep step, Deadline deadline)
            throws InterruptedException {
        requireLevel(name, group.featureLevel(), levelOf(step, group.keyspace(keyspace)));
        Command command = Command.newBuilder().setKeyspace(keyspace).setResidenceStep(step).build();
        return (Residence) Blocking.propose(group, command, deadline).response();
    }

    private static int levelOf(ResidenceStep step, Keyspace before) {
        if (step.getCreate().getKeepData()
                && before.backup().getSetbacksCount() > 0
                && !before.residence().getTenantId().equals(step.getTenantId())) {
            return FeatureLevel.KEPT_SETBACKS;
        }
        boolean identified = !step.getTenantId().isEmpty() || step.getCreate().hasArrive();
        return identified ? FeatureLevel.IDENTITIES : FeatureLevel.TENANTS;
    }

    private GroupState describe(DescribeGroupRequest request, Deadline deadline)
            throws InterruptedException {
        GroupHandle group = service.member(request.getGroup());
        Blocking.catchUp(group, deadline);
        StateStore store = group.store();
        String leader = group.view().leader();
        GroupState.Builder state =
                GroupState.newBuilder()
                        .setLeader(leader == null ? "" : GroupHandle.Member.nodeOf(leader))
                        .setFeatureLevel(group.featureLevel())
                        .setUncompared(uncompared.test(request.getGroup()))
                        .setStoredBytes(store.quotaSize().bytes());
        for (GroupHandle.Member member : group.members()) {
            if (member.listener()) {
                state.addListeners(member.nodeId());
            } else {
                state.addVoters(member.nodeId());
            }
        }
        for (int id : request.getKeyspacesList()) {
            state.addKeyspaces(stateOf(store, group.keyspace(id)));
        }
        return state.build();
    }

    /// Describes a keyspace of a store.
    public static KeyspaceState stateOf(StateStore store, Keyspace keyspace) {
        int id = keyspace.id();
        int leases = store.leaseCount(id);
        boolean used = !keyspace.isUnused() || keyspace.isArriving() || leases > 0;
        return KeyspaceState.newBuilder()
                .setResidence(keyspace.residence())
                .setRevision(keyspace.revision())
                .setStoredBytes(used ? store.keyspaceBytes(id, true) : 0)
                .setLeases(leases)
                .setUsed(used)
                .setBackupTimeline(keyspace.backup().getTimeline())
                .setBackupRevision(keyspace.backup().getRevision())
                .build();
    }

    private HashReply hash(HashCopyRequest request, Deadline deadline) throws InterruptedException {
        GroupHandle group = service.member(request.getGroup());
        Blocking.catchUp(group, deadline);
        HashRequest keys = request.getKeys();
        try (ReadView view = group.store().view()) {
            OptionalInt hash =
                    DataHash.ofCopy(
                            view,
                            keys.getKeyspace(),
                            keys.getRevision(),
                            new DataPart.Keys(keys.getFirstKey(), keys.getEndKey()),
                            HASHED_KEYS_MAX,
                            HASHED_BYTES_MAX);
            return HashReply.newBuilder()
                    .setKnown(hash.isPresent())
                    .setHash(hash.orElse(0))
                    .build();
        }
    }
}
