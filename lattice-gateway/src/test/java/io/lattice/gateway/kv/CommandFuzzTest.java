package io.lattice.gateway.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RequestChecks;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.io.TempDir;

/// Whatever a client asks for can be applied once it has passed the checks: what is in the log and can't be applied ends every node, at
/// each start.
class CommandFuzzTest {
    private static final int KEYSPACE = 1;
    private static final int OPERATIONS_MAX = 128;

    /// Any 60 bytes in base64.
    private static final String HASH = "a".repeat(80);

    private static final StoreOptions OPTIONS =
            new StoreOptions(8 << 20, 8 << 20, 1 << 20, 16, 2, 64);

    @TempDir static Path directory;

    private static StateStore store;
    private static long index;

    @AfterAll
    static void close() {
        if (store != null) {
            store.close();
            store = null;
        }
    }

    @FuzzTest
    void anyCommand(byte[] data) {
        Command command;
        try {
            command = Command.parseFrom(data);
        } catch (InvalidProtocolBufferException damaged) {
            assertThat(damaged).hasMessageMatching("(?s).+");
            return;
        }
        if (!isClients(command)) {
            return;
        }
        if (store == null) {
            store = StateStore.open(directory.resolve("store"), OPTIONS);
        }
        index++;

        var outcomes =
                store.apply(
                        new LogPosition(1, index),
                        CommandBatch.newBuilder()
                                .addProposals(
                                        Proposal.newBuilder()
                                                .addCommands(
                                                        withHashes(command).toBuilder()
                                                                .setKeyspace(KEYSPACE)
                                                                .clearRequester()))
                                .build(),
                        _ -> true);

        assertThat(outcomes).hasSize(1);
        assertThat(outcomes.getFirst()).hasSize(1);
    }

    /// What services propose for a request that has passed their checks.
    private static boolean isClients(Command command) {
        return switch (command.getOperationCase()) {
            case PUT -> isGood(RequestChecks.check(command.getPut()));
            case DELETE_RANGE -> isGood(RequestChecks.check(command.getDeleteRange()));
            case TXN -> isGood(RequestChecks.check(command.getTxn(), OPERATIONS_MAX));
            case LEASE_GRANT -> isGood(RequestChecks.check(command.getLeaseGrant()));
            case COMPACT, LEASE_REVOKE, LEASE_RENEW, ALARM, IMPORT_STEP -> true;
            case AUTH ->
                    switch (command.getAuth().getOperationCase()) {
                        // Behind the first nothing else would be tried.
                        case ENABLE, LOGIN, OPERATION_NOT_SET -> false;
                        default -> true;
                    };
            case BACKUP_MARK,
                    RESIDENCE_STEP,
                    ADOPTION_STEP,
                    PUBLISH_MEMBER,
                    CHANGE_MEMBERS,
                    RAISE_LEVEL,
                    LEASE_TICK,
                    OPERATION_NOT_SET ->
                    false;
        };
    }

    /// The server makes the hashes of passwords.
    private static Command withHashes(Command command) {
        Command.Builder hashed = command.toBuilder();
        if (command.getAuth().hasUserAdd()) {
            hashed.getAuthBuilder().getUserAddBuilder().setHashedPassword(HASH);
        } else if (command.getAuth().hasUserChangePassword()) {
            hashed.getAuthBuilder().getUserChangePasswordBuilder().setHashedPassword(HASH);
        }
        return hashed.build();
    }

    private static boolean isGood(Refusal refusal) {
        return refusal == null;
    }
}
