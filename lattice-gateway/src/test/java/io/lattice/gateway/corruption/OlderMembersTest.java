package io.lattice.gateway.corruption;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.auth.TestTenants;
import io.lattice.proto.peer.HashReply;
import io.lattice.proto.peer.HashRequest;
import io.lattice.raft.TestNode;
import io.lattice.raft.TestNodes;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.DataHasher;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A node among others that don't know yet all that it asks, as while a cluster is upgraded.
@Timeout(180)
class OlderMembersTest {
    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(3);
    private final TestNodes nodes =
            new TestNodes(nodeId -> TestNode.settings(root.resolve(nodeId), nodeId, addresses));

    @AfterEach
    void stopAll() throws IOException {
        nodes.close();
    }

    @Test
    void theirKeysAreComparedThoughTheyKnowNothingOfUsers() throws Exception {
        nodes.start(addresses);
        TestNode started = nodes.awaitLeader();
        CompletableFuture<HashRequest> keys = new CompletableFuture<>();
        for (TestNode older : nodes.all()) {
            older.handle()
                    .hashBy((request, callback) -> {
                        // What to them is a revision that they haven't reached.
                        boolean known = request.getRevision() < Long.MAX_VALUE;
                        callback.accept(
                                known
                                        ? HashReply.newBuilder().setKnown(true).build()
                                        : DataHasher.UNKNOWN);
                        if (known) {
                            keys.complete(request);
                        }
                    });
        }

        CompletableFuture<Throwable> died = new CompletableFuture<>();
        try (CorruptionCheck check =
                new CorruptionCheck(
                        "test",
                        started.handle(),
                        () -> List.of(TestTenants.of(1)),
                        new FairExecutor(Runnable::run, 1, 1, 10),
                        new CorruptionCheck.Settings(true, Duration.ZERO),
                        died::complete)) {
            check.start();

            assertThat(keys).succeedsWithin(LIMIT);
        }
        assertThat(died).isNotDone();
    }
}
