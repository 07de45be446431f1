package io.lattice.statemachine.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.LeaseRenew;
import io.lattice.proto.command.LeaseTick;
import io.lattice.proto.command.RaiseLevel;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.history.LeaseTtl;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.query.KeyspaceHash;
import io.lattice.statemachine.transfer.HistoryExport;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Only the present leader continues an adoption, and a cancelled one leaves an unused keyspace.
class AdoptionStepsTest {
    private static final int KEYSPACE = StoreDriver.KEYSPACE;
    private static final Outcome STALE = new Outcome.Refused(Refusal.STALE_STEP);
    private static final AdoptionStep.Discard DISCARD = AdoptionStep.Discard.getDefaultInstance();

    @TempDir Path root;

    private StoreDriver driver;

    @BeforeEach
    void copyThreeKeysWithALease() {
        driver = StoreDriver.create(root.resolve("store"), new SweepLimits(2, 1));
        apply(step().setBegin(Adoption.newBuilder().setId(7).setSource("prod")));
        driver.setSecond(100);
        apply(append(change(2), change(3), change(4), HistoryExport.boundary(4, -1)));
    }

    @AfterEach
    void close() {
        driver.close();
    }

    private Keyspace state() {
        return driver.store().keyspaces().get(KEYSPACE);
    }

    private static AdoptionStep.Builder step() {
        return AdoptionStep.newBuilder().setId(7).setTerm(1);
    }

    private Outcome apply(AdoptionStep.Builder step) {
        return driver.apply(
                Command.newBuilder().setKeyspace(KEYSPACE).setAdoptionStep(step).build());
    }

    private AdoptionStep.Builder append(HistoryRecord... records) {
        AdoptionStep.Builder step = step();
        step.getAppendBuilder()
                .getPartBuilder()
                .setImports(state().residence().getImports())
                .addAllRecords(List.of(records));
        return step;
    }

    private static HistoryRecord change(long revision) {
        return HistoryRecord.newBuilder()
                .setChange(
                        KeyChange.newBuilder()
                                .setRevision(revision)
                                .setKey(ByteString.copyFromUtf8("k" + revision))
                                .setCreateRevision(revision)
                                .setVersion(1)
                                .setLease(1)
                                .setLeaseTtl(5))
                .build();
    }

    @Test
    void stepsOfAnotherTermOrAttemptAreRefused() {
        assertThat(
                        List.of(
                                apply(append(change(5)).setTerm(2)),
                                apply(append(change(5)).setId(8)),
                                apply(step().setId(8).setCancel(DISCARD)),
                                apply(step().setRestart(DISCARD))))
                .containsOnly(STALE);
        assertThat(state().revision()).isEqualTo(4);
    }

    @Test
    void aStoppedCopyIsNeverContinued() {
        apply(step().setReport(AdoptionReport.newBuilder().setStopped(true)));

        assertThat(
                        List.of(
                                apply(append(change(5))),
                                apply(step().setReport(AdoptionReport.getDefaultInstance()))))
                .containsOnly(STALE);
    }

    @Test
    void laterChangesGetATimeAndAreUnreadableUntilTheirRevisionIsWhole() {
        assertThat(state().markedSecond()).isZero();

        apply(append(change(5)));

        assertThat(state().markedSecond()).isEqualTo(100);
        assertThatThrownBy(() -> driver.read(query -> query.hashKv(KEYSPACE, 0)))
                .hasMessageContaining("not complete");
    }

    @Test
    void aLeaseEndsOnlyWhenItIsReportedAndHasNoKeys() {
        HistoryRecord boundary = HistoryExport.boundary(4, -1);
        apply(
                append(
                        HistoryRecord.newBuilder()
                                .setLease(LeaseTtl.newBuilder().setId(2).setTtl(5))
                                .build(),
                        boundary));
        driver.apply(
                Command.newBuilder()
                        .setLeaseTick(
                                LeaseTick.newBuilder()
                                        .setTerm(1)
                                        .setNumber(1)
                                        .setElapsedMs(86_400_000)
                                        .setRevokeMax(9))
                        .build());
        assertThat(driver.store().leaseCount(KEYSPACE)).isEqualTo(2);

        AdoptionStep.Builder ending = append(boundary);
        ending.getAppendBuilder().addAllEndedLeases(List.of(1L, 2L, 3L));
        apply(ending);

        assertThat(driver.store().leaseCount(KEYSPACE)).isEqualTo(1);
        assertThat(state().revision()).isEqualTo(4);
    }

    @Test
    void cancellingSurvivesACrashAtEachStep() throws IOException {
        while (state().isAdopting()) {
            assertThat(apply(step().setCancel(DISCARD))).isInstanceOf(Outcome.Applied.class);
            driver.crash();
            assertThat(apply(append(change(5)))).isEqualTo(STALE);
        }

        assertThat(state()).matches(Keyspace::isUnused).matches(Keyspace::isServing);
        assertThat(driver.store().leaseCount(KEYSPACE)).isZero();
        try (StoreDriver replica = driver.replica(root.resolve("replica"))) {
            assertThat(StoredBytes.of(replica.store())).isEqualTo(StoredBytes.of(driver.store()));
        }
    }

    @Test
    void nothingOfAGapCountsAsCompleteBeforeItsCompaction() throws IOException {
        AdoptionStep.Builder first = append(change(6), change(8));
        first.getAppendBuilder().setBridgesGap(true);
        apply(first);
        driver.crash();

        assertThat(state().completeRevision()).isEqualTo(4);

        AdoptionStep.Builder last = append(HistoryExport.boundary(9, 9));
        last.getAppendBuilder().setBridgesGap(true);
        apply(last);

        assertThat(state().completeRevision()).isEqualTo(9);
        assertThat(state().compactRevision()).isEqualTo(9);
    }

    @Test
    void aCancelledCopyRefusesClientsUntilItIsFinished() throws IOException {
        Command put =
                Command.newBuilder()
                        .setKeyspace(KEYSPACE)
                        .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")))
                        .build();
        RangeRequest read = RangeRequest.newBuilder().setKey(put.getPut().getKey()).build();
        driver.apply(
                Command.newBuilder()
                        .setRaiseLevel(RaiseLevel.newBuilder().setLevel(FeatureLevel.BRIDGED_GAPS))
                        .build());

        while (state().isAdopting()) {
            apply(step().setCancel(DISCARD));
        }
        driver.crash();

        assertThat(driver.apply(put)).isEqualTo(new Outcome.Refused(Refusal.COPY_CANCELLED));
        assertThatThrownBy(() -> driver.read(query -> query.range(KEYSPACE, read)))
                .hasMessageContaining("was deleted");

        apply(step().setFinish(AdoptionStep.Finish.getDefaultInstance()));

        assertThat(driver.apply(put)).isInstanceOf(Outcome.Applied.class);
    }

    private Outcome advance(long fence, SwitchAttempt.Stage stage, long revision) {
        return apply(
                step().setAttempt(
                                SwitchAttempt.newBuilder()
                                        .setFence(fence)
                                        .setStage(stage)
                                        .setRevision(revision)));
    }

    private void switchOver() {
        advance(5, SwitchAttempt.Stage.REQUESTED, 0);
        advance(5, SwitchAttempt.Stage.HOLDING, 0);
        advance(5, SwitchAttempt.Stage.DONE, 4);
        assertThat(state()).matches(Keyspace::isServing).matches(Keyspace::hasSwitched);
    }

    @Test
    void onlyTheHoldingAttemptCommitsAndOnlyAtEtcdsLastRevision() {
        advance(5, SwitchAttempt.Stage.REQUESTED, 0);
        assertThat(advance(5, SwitchAttempt.Stage.DONE, 4)).isEqualTo(STALE);
        advance(5, SwitchAttempt.Stage.HOLDING, 0);

        assertThat(
                        List.of(
                                advance(6, SwitchAttempt.Stage.REQUESTED, 0),
                                advance(6, SwitchAttempt.Stage.DONE, 4),
                                advance(5, SwitchAttempt.Stage.DONE, 5),
                                apply(step().setCancel(DISCARD))))
                .containsOnly(STALE);
        assertThat(state()).matches(Keyspace::isSwitching);
    }

    @Test
    void anAbortedAttemptNeverCommitsAndItsFenceIsRemembered() {
        for (long fence = 1; fence <= 10; fence++) {
            advance(fence, SwitchAttempt.Stage.REQUESTED, 0);
            advance(fence, SwitchAttempt.Stage.HOLDING, 0);
            advance(fence, SwitchAttempt.Stage.ABORTED, 0);
        }

        assertThat(
                        List.of(
                                advance(10, SwitchAttempt.Stage.DONE, 4),
                                advance(9, SwitchAttempt.Stage.REQUESTED, 0)))
                .containsOnly(STALE);
        assertThat(state().residence().getAdoption().getAbortedFencesList())
                .containsExactly(3L, 4L, 5L, 6L, 7L, 8L, 9L, 10L);
    }

    @Test
    void aSwitchedTenantIsNeitherCancelledNorAbortedNorAppendedTo() throws IOException {
        switchOver();
        driver.crash();

        assertThat(
                        List.of(
                                apply(step().setCancel(DISCARD)),
                                advance(5, SwitchAttempt.Stage.ABORTED, 0),
                                apply(append(change(5)))))
                .containsOnly(STALE);
        apply(step().setFinish(AdoptionStep.Finish.getDefaultInstance()));
        assertThat(state().residence().hasAdoption()).isFalse();
        assertThat(state().revision()).isEqualTo(4);
    }

    @Test
    void onlyALeaseThatWasNotRenewedSinceTheSwitchGetsEtcdsRemainingTime() {
        for (long id = 2; id <= 3; id++) {
            apply(
                    append(
                            HistoryRecord.newBuilder()
                                    .setLease(LeaseTtl.newBuilder().setId(id).setTtl(900))
                                    .build(),
                            HistoryExport.boundary(4, -1)));
        }
        switchOver();
        driver.apply(
                Command.newBuilder()
                        .setKeyspace(KEYSPACE)
                        .setLeaseRenew(LeaseRenew.newBuilder().addIds(3))
                        .build());

        apply(
                step().setLeaseTimes(
                                AdoptionStep.LeaseTimes.newBuilder()
                                        .addAllIds(List.of(2L, 3L))
                                        .addAllGranted(List.of(900L, 900L))
                                        .addAllRemaining(List.of(100L, 100L))));

        try (ReadView view = driver.store().view()) {
            LeaseReader leases = new LeaseReader(view, KEYSPACE);
            assertThat(leases.find(2)).isEqualTo(new LeaseReader.Status(900, 103));
            assertThat(leases.find(3)).isEqualTo(new LeaseReader.Status(900, 900));
        }
    }

    @Test
    void anOriginalHasTheCopysHashUnlessOneOfThemLacksACompactedKey() {
        apply(append(HistoryExport.boundary(9, 9)));
        int own = driver.read(query -> query.hashKv(KEYSPACE, 0)).getHash();

        assertThat(hashOfOriginal(true, 2, 3, 4)).isEqualTo(own);
        assertThat(hashOfOriginal(true, 2, 4)).isNotEqualTo(own);
        assertThat(hashOfOriginal(true, 2, 3, 4, 5)).isNotEqualTo(own);
        assertThat(hashOfOriginal(false, 2, 3, 4, 5))
                .as("garbage of a running compaction")
                .isEqualTo(own);
    }

    private int hashOfOriginal(boolean settled, long... revisions) {
        try (ReadView view = driver.store().view()) {
            KeyspaceHash hash = KeyspaceHash.ofOriginal(view, KEYSPACE, 9, 9, () -> false);
            for (long revision : revisions) {
                hash.addOriginal(change(revision).getChange(), settled);
            }
            return hash.value();
        }
    }
}
