package io.lattice.statemachine.apply;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.LeaseRenew;
import io.lattice.proto.command.LeaseTick;
import io.lattice.proto.command.PublishMember;
import io.lattice.proto.command.Requester;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmRequest.AlarmAction;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.mvcc.ReadView;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Every kind of command that can be in a log, of several tenants, mostly sensible by the state before the entry.
public final class RandomCommands {
    private static final int[] KEYSPACES = {1, 1, 2, Integer.MAX_VALUE};
    private static final long[] LEASES = {1, 2, 3, -1, Long.MIN_VALUE};
    private static final int NODES = 4;

    private final Random random;
    private final ModelRequests requests;
    private final RandomUsers users;
    private final boolean compactions;

    /// @param random decides everything
    /// @param compactions whether histories are compacted
    public RandomCommands(Random random, boolean compactions) {
        this.random = random;
        this.requests = new ModelRequests(random);
        this.users = new RandomUsers(random);
        this.compactions = compactions;
    }

    /// What an entry of a term may hold after this state.
    public List<Command> next(ReadView state, long term) {
        List<Command> commands = new ArrayList<>();
        long ticks = state.leaseClock().ticks();
        // Mostly they come first, as the proposer has it.
        if (random.nextInt(3) == 0) {
            ticks++;
            commands.add(tick(term, ticks));
        }
        for (int i = random.nextInt(1 + random.nextInt(8)); i >= 0; i--) {
            int keyspace = KEYSPACES[random.nextInt(KEYSPACES.length)];
            int kind = random.nextInt(100);
            if (kind < 2) {
                ticks++;
                commands.add(tick(term, ticks));
            } else if (kind < 7) {
                commands.add(members());
            } else {
                AuthState auth = state.auth(keyspace);
                List<Command.Builder> ofTenant =
                        kind < 20
                                ? users.change(auth)
                                : kind < 35 ? many() : List.of(single(kind, state, keyspace));
                for (Command.Builder command : ofTenant) {
                    sign(command, auth);
                    commands.add(command.setKeyspace(keyspace).build());
                }
            }
        }
        return commands;
    }

    /// The tick that counts after this state.
    public static Command nextTick(ReadView state, long term) {
        return tick(term, state.leaseClock().ticks() + 1, 0, 1_000);
    }

    private Command tick(long term, long number) {
        long counted = random.nextInt(10) == 0 ? number + 1 : number;
        return tick(term, counted, random.nextInt(1_500), 1 + random.nextInt(9));
    }

    private static Command tick(long term, long number, long elapsedMs, int revokeMax) {
        return Command.newBuilder()
                .setLeaseTick(
                        LeaseTick.newBuilder()
                                .setTerm(term)
                                .setNumber(number)
                                .setElapsedMs(elapsedMs)
                                .setAllowanceMs(300)
                                .setRevokeMax(revokeMax))
                .build();
    }

    private void sign(Command.Builder command, AuthState auth) {
        if (auth.enabled() && random.nextInt(12) != 0) {
            command.setRequester(
                    Requester.newBuilder()
                            .setName(random.nextInt(3) == 0 ? users.name() : AuthState.ROOT)
                            .setAuthRevision(auth.revision() - random.nextInt(12) / 11));
        }
    }

    private Command.Builder single(int kind, ReadView state, int keyspace) {
        Command.Builder command = Command.newBuilder();
        if (kind < 45) {
            return command.setLeaseGrant(
                    LeaseGrantRequest.newBuilder().setID(lease()).setTTL(1 + random.nextInt(9)));
        }
        if (kind < 50) {
            return command.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease()));
        }
        if (kind < 54) {
            return command.setLeaseRenew(LeaseRenew.newBuilder().addIds(lease()).addIds(lease()));
        }
        if (kind < 58) {
            return command.setAlarm(alarm());
        }
        long revision = state.revision(keyspace);
        if (kind < 62 && compactions) {
            long at = Math.max(1, revision + 1 - random.nextInt(30));
            return command.setCompact(CompactionRequest.newBuilder().setRevision(at));
        }
        Command request = requests.command(keyspace, revision);
        while (request.hasCompact()) {
            request = requests.command(keyspace, revision);
        }
        return request.toBuilder();
    }

    /// Clears more often than it raises: nothing much happens while one stands.
    private AlarmRequest alarm() {
        return AlarmRequest.newBuilder()
                .setAction(random.nextInt(4) == 0 ? AlarmAction.ACTIVATE : AlarmAction.DEACTIVATE)
                .setMemberID(random.nextInt(2))
                .setAlarm(random.nextInt(4) == 0 ? AlarmType.CORRUPT : AlarmType.NOSPACE)
                .build();
    }

    private long lease() {
        return LEASES[random.nextInt(LEASES.length)];
    }

    /// Keys that are deleted together later: by their lease, or as a range.
    private List<Command.Builder> many() {
        List<Command.Builder> commands = new ArrayList<>();
        if (random.nextInt(4) == 0) {
            commands.add(Command.newBuilder().setDeleteRange(Requests.delete("many/", "many0")));
            return commands;
        }
        long lease = random.nextInt(3) == 0 ? 0 : lease();
        if (lease != 0) {
            commands.add(
                    Command.newBuilder()
                            .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(3)));
        }
        ByteString value =
                ByteString.copyFrom(
                        new byte[random.nextInt(random.nextInt(50) == 0 ? 80_000 : 100)]);
        for (int i = random.nextInt(12); i >= 0; i--) {
            commands.add(
                    Command.newBuilder()
                            .setPut(
                                    PutRequest.newBuilder()
                                            .setKey(Requests.key("many/" + random.nextInt(40)))
                                            .setValue(value)
                                            .setLease(lease)));
        }
        return commands;
    }

    private Command members() {
        int id = 1 + random.nextInt(NODES);
        Command.Builder command = Command.newBuilder();
        if (random.nextBoolean()) {
            return command.setPublishMember(
                            PublishMember.newBuilder()
                                    .setNodeId("n" + id)
                                    .addClientUrls("http://host" + id + ":" + random.nextInt(3))
                                    .setMemberId(id)
                                    .setRaftAddress("host" + id + ":2380"))
                    .build();
        }
        ChangeMembers.Builder change =
                ChangeMembers.newBuilder().addFounding(member(1).setNodeId("n1"));
        switch (random.nextInt(5)) {
            case 0, 1 -> change.setAdd(member(id).setLearner(random.nextBoolean()));
            case 2 -> change.setRemove(id);
            case 3 -> change.setPromote(id);
            default -> change.setUpdate(member(id).addPeerUrls("http://elsewhere:1"));
        }
        return command.setChangeMembers(change).build();
    }

    private static ClusterMember.Builder member(int id) {
        return ClusterMember.newBuilder().setId(id).addPeerUrls("http://host" + id + ":2380");
    }
}
