package io.lattice.cli.backup.restore;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.compact;
import static io.lattice.statemachine.apply.Requests.range;
import static io.lattice.statemachine.apply.StoreDriver.KEYSPACE;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cli.terminal.Progress;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.apply.ModelRequests;
import io.lattice.statemachine.apply.ReferenceKeyspace;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.query.QueryExecutor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Backs up random histories with compactions, sweeps and crashes, and restores every revision.
@Tag(Seeds.MODEL)
class RestoreModelTest {

    private static final RangeRequest ALL = range("\0", "\0");

    @TempDir Path root;

    static LongStream seeds() {
        return Seeds.ofModel(3);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void everyRevisionEqualsTheModel(long seed) throws IOException {
        Random random = new Random(seed);
        ModelRequests requests = new ModelRequests(random);
        ReferenceKeyspace model = new ReferenceKeyspace();
        List<Command> accepted = new ArrayList<>();
        try (RecordedBackup backup =
                new RecordedBackup(root, new SweepLimits(1 + random.nextInt(4), 1))) {
            backup.base();
            for (int i = 0; i < 70; i++) {
                backup.at(backup.second() + random.nextInt(2));
                Command command =
                        random.nextInt(8) == 0
                                ? compact(model.revision())
                                : requests.command(KEYSPACE, model.revision());
                if (model.accepts(command)) {
                    accepted.add(command);
                }
                backup.driver.apply(command);
                switch (random.nextInt(24)) {
                    case 0 -> backup.base();
                    case 1, 2, 3 -> backup.segment();
                    case 4 -> backup.orphan();
                    case 5, 6, 7, 8, 9, 10 -> backup.driver.step();
                    default -> backup.driver.disturb(random, 40);
                }
            }
            backup.segment();

            for (long revision = 1; revision <= model.revision(); revision++) {
                try (ScratchCopy copy = backup.restore(new RestoreTarget.Revision(revision))) {
                    assertEqual(
                            copy,
                            modelAt(accepted, revision, copy.view().compactRevision(KEYSPACE)));
                }
            }
            try (ScratchCopy copy = backup.restore(new RestoreTarget.Latest())) {
                assertEqual(copy, model);
            }
            assertThat(
                            Verification.of(
                                            backup.archive.store(),
                                            backup.timeline(),
                                            Progress.NONE)
                                    .problems())
                    .isEmpty();
        }
    }

    /// Returns the model right after a revision, with no compaction beyond a given one.
    private static ReferenceKeyspace modelAt(
            List<Command> commands, long revision, long compacted) {
        ReferenceKeyspace model = new ReferenceKeyspace();
        for (Command command : commands) {
            if (model.revision() < revision && !command.hasCompact()) {
                assertThat(model.accepts(command)).isTrue();
            }
        }
        assertThat(compacted < 0 || model.accepts(compact(compacted))).isTrue();
        return model;
    }

    private static void assertEqual(ScratchCopy copy, ReferenceKeyspace model) {
        QueryExecutor query = new QueryExecutor(copy.view());
        assertThat(query.range(KEYSPACE, ALL)).isEqualTo(model.range(ALL));
        assertThat(query.hashKv(KEYSPACE, 0).getHash()).isEqualTo(model.hash(model.revision()));
    }
}
