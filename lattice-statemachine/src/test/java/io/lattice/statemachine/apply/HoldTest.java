package io.lattice.statemachine.apply;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.compact;
import static io.lattice.statemachine.apply.Requests.delete;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static io.lattice.statemachine.apply.StoreDriver.KEYSPACE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.proto.command.Command;
import io.lattice.proto.store.BackupMark;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.mvcc.TimeMarks;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Time marks, and the hold that keeps compacted history for a backup.
class HoldTest {

    @TempDir Path root;

    @Test
    void heldHistoryStaysOnDiskThroughCompactionsSweepsAndCrashes() throws IOException {
        try (StoreDriver driver = StoreDriver.create(root, new SweepLimits(2, 1))) {
            assertThat(hold(driver, 1)).isInstanceOf(Outcome.Applied.class);
            List.of("a", "b", "c", "a").forEach(name -> driver.apply(command(put(name, "v"))));
            driver.apply(command(delete("a", "z")));
            driver.apply(command(put("d", "v")));
            driver.apply(compact(7));

            driver.crash();
            settle(driver);

            assertThat(history(driver))
                    .containsExactly("2 a", "3 b", "4 c", "5 a", "6 a", "6 b", "6 c", "7 d");
            assertThatThrownBy(() ->
                            driver.read(query ->
                                    query.range(
                                            KEYSPACE,
                                            range("a").toBuilder().setRevision(5).build())))
                    .hasMessageContaining("compacted");

            hold(driver, 5);
            settle(driver);
            assertThat(history(driver)).doesNotContain("2 a").contains("6 a", "6 b");

            mark(driver, mark -> mark.setHeld(false));
            settle(driver);
            assertThat(history(driver)).containsExactly("7 d");
        }
    }

    @Test
    void aHoldBelowReleasedHistoryAndAStaleMarkAreRefused() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            List.of("a", "a", "a").forEach(name -> driver.apply(command(put(name, "v"))));
            driver.apply(compact(3));
            Outcome stale = new Outcome.Refused(Refusal.STALE_BACKUP_MARK);

            assertThat(hold(driver, 2)).isEqualTo(stale);
            assertThat(hold(driver, 3)).isInstanceOf(Outcome.Applied.class);
            assertThat(mark(driver, mark -> mark.setVersion(1).setRevision(4))).isEqualTo(stale);
            assertThat(driver.store().keyspaces().get(KEYSPACE).backup().getRevision())
                    .isEqualTo(3);
        }
    }

    @Test
    void timeMarksNeverGoBackwardsAndAreDroppedWithTheirHistory() throws IOException {
        try (StoreDriver driver = StoreDriver.create(root)) {
            for (long second : new long[] {0, 100, 100, 103, 90, 104, 110}) {
                driver.setSecond(second);
                driver.apply(command(put("k", "v")));
                driver.crash();
            }

            assertThat(revisionsAt(driver, 100, 101, 103, 104, 105, 110, 111))
                    .containsExactly(0L, 4L, 4L, 6L, 7L, 7L, 8L);

            driver.apply(compact(6));
            settle(driver);
            assertThat(revisionsAt(driver, 101, 103, 104, 111)).containsExactly(0L, 0L, 6L, 8L);
        }
    }

    @Test
    void aForcedClusterForgetsTheMarkSoThatItsBackupBeginsAnotherTimeline() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            mark(driver, mark -> mark.setTimeline("old").setHeld(true).setRevision(1));
            driver.apply(command(put("unsaved", "v")));
        }

        RestoredState.rewind(root.resolve("store"), StoreOptions.defaults(), false);

        try (StateStore store = StateStore.open(root.resolve("store"), StoreOptions.defaults())) {
            assertThat(store.keyspaces().get(KEYSPACE).backup())
                    .isEqualTo(
                            BackupMark.newBuilder()
                                    .setSource(
                                            BackupMark.Source.newBuilder()
                                                    .setTimeline("old")
                                                    .setSequence(1))
                                    .build());
        }
    }

    private static Outcome hold(StoreDriver driver, long revision) {
        return mark(driver, mark -> mark.setHeld(true).setRevision(revision));
    }

    private static Outcome mark(StoreDriver driver, UnaryOperator<BackupMark.Builder> change) {
        BackupMark known = driver.store().keyspaces().get(KEYSPACE).backup();
        BackupMark.Builder next =
                change.apply(known.toBuilder().setVersion(known.getVersion() + 1));
        return driver.apply(Command.newBuilder().setKeyspace(KEYSPACE).setBackupMark(next).build());
    }

    /// Waits until all that may leave the disk has left it.
    private static void settle(StoreDriver driver) {
        while (driver.isSweeping()) {
            driver.step();
        }
        driver.store()
                .compacted(KEYSPACE, driver.store().keyspaces().get(KEYSPACE).compactRevision())
                .join();
        driver.step();
    }

    private static List<String> history(StoreDriver driver) {
        List<String> changes = new ArrayList<>();
        try (ReadView view = driver.store().view()) {
            view.passChanges(
                    KEYSPACE,
                    0,
                    view.revision(KEYSPACE),
                    (at, stored, _) ->
                            changes.add(
                                    at.main() + " " + RecordCodec.userKey(stored).toStringUtf8()));
        }
        return changes;
    }

    private static List<Long> revisionsAt(StoreDriver driver, long... seconds) {
        try (ReadView view = driver.store().view();
                TimeMarks marks = new TimeMarks(view.stored(), KEYSPACE)) {
            return LongStream.of(seconds)
                    .map(second -> marks.revisionAt(second, view.revision(KEYSPACE)))
                    .boxed()
                    .toList();
        }
    }
}
