package io.lattice.statemachine.move;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.compact;
import static io.lattice.statemachine.apply.Requests.delete;
import static io.lattice.statemachine.apply.Requests.op;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static io.lattice.statemachine.move.Sites.KEYSPACE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.LeaseRenew;
import io.lattice.proto.command.LeaseTick;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.transfer.UserRecords;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What travels with a keyspace, what stays behind, and what a crash after each step does to it.
class MoveTest {
    private static final long LEASE = 7;

    @TempDir Path root;

    private Sites sites(String name) {
        return new Sites(root.resolve(name), 2, () -> SweepLimits.DEFAULT);
    }

    private static Command.Builder putting(String key, String value, long lease) {
        return Command.newBuilder().setPut(put(key, value).toBuilder().setLease(lease));
    }

    private static Command.Builder granting(long id, long ttl) {
        return Command.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl));
    }

    private static void pass(StoreDriver store, long seconds) {
        try (ReadView view = store.store().view()) {
            LeaseTick.Builder tick =
                    LeaseTick.newBuilder()
                            .setTerm(StoreDriver.termOf(store.log().size()))
                            .setNumber(view.leaseClock().ticks() + 1)
                            .setElapsedMs(seconds * 1_000)
                            .setRevokeMax(100);
            store.apply(Command.newBuilder().setLeaseTick(tick).build());
        }
    }

    private static RangeResponse all(Sites sites, int group) {
        return sites.store(group).read(query -> query.range(KEYSPACE, range("\0", "\0")));
    }

    /// Fills the keyspace so that one revision and the leases each take several parts, and the
    /// erasure several steps.
    private static void fill(Sites sites) {
        TxnRequest.Builder large = TxnRequest.newBuilder();
        List<Command> grants = new ArrayList<>();
        for (int i = 1; i <= 2_500; i++) {
            large.addSuccess(op(put("key" + i, "v".repeat(200))));
            grants.add(granting(i, 600).setKeyspace(KEYSPACE).build());
        }
        sites.store(0).apply(grants);
        sites.client(0, Command.newBuilder().setTxn(large));
        sites.client(0, putting("key1", "leased", LEASE));
        sites.client(0, command(delete("key2", "")).toBuilder());
        sites.client(0, compact(3).toBuilder());
    }

    @Test
    @Tag("faults")
    void aCrashOfBothGroupsAfterAnyStepCostsNothing() throws IOException {
        boolean crashed = true;
        for (int last = 1; crashed; last++) {
            try (Sites sites = sites("crash-" + last)) {
                fill(sites);
                RangeResponse before = all(sites, 0);
                long epoch = sites.nextEpoch();
                AtomicInteger left = new AtomicInteger(last);

                Throwable crash =
                        catchThrowable(() ->
                                sites.run(
                                        0,
                                        1,
                                        epoch,
                                        (group, step) -> {
                                            Residence residence = sites.step(group, step);
                                            if (left.decrementAndGet() == 0) {
                                                throw new IOException("crash");
                                            }
                                            return residence;
                                        }));
                crashed = crash != null;
                assertThat(crashed ? crash.getMessage() : "crash").isEqualTo("crash");
                sites.store(0).crash();
                sites.store(1).crash();
                assertThat(sites.run(0, 1, epoch, sites::step)).isEmpty();

                assertThat(sites.residents()).containsExactly(1);
                assertThat(all(sites, 1)).as("crash after step %d", last).isEqualTo(before);
                assertThat(sites.leases()).hasSize(2_500);
                assertThat(sites.storedEntries(0)).as("only the residence stays").isOne();
                sites.assertNeighboursAreWhole();
            }
        }
    }

    @Test
    void aLeaseKeepsItsKeysAndTheTimeThatItHasLeft() throws IOException {
        try (Sites sites = sites("leases")) {
            pass(sites.store(1), 5_000);
            sites.client(0, granting(LEASE, 100));
            sites.client(0, putting("leased", "v", LEASE));
            pass(sites.store(0), 60);

            sites.moveTo(1);

            assertThat(sites.leases().get(LEASE)).isBetween(40L, 42L);
            pass(sites.store(1), 39);
            assertThat(all(sites, 1).getCount()).isOne();
            pass(sites.store(1), 4);
            assertThat(all(sites, 1).getCount()).isZero();
        }
    }

    @Test
    void onlyTheLeasesThatChangedLastAreCopiedDuringTheFreeze() throws IOException {
        try (Sites sites = sites("changed")) {
            for (long id = 1; id <= 10; id++) {
                sites.client(0, granting(id, 100));
            }
            pass(sites.store(0), 60);
            List<Long> copiedLast = new ArrayList<>();

            String failure =
                    sites.run(
                            0,
                            1,
                            sites.nextEpoch(),
                            (group, step) -> {
                                if (step.hasFreeze()) {
                                    sites.client(0, granting(11, 50));
                                    sites.client(
                                            0,
                                            Command.newBuilder()
                                                    .setLeaseRevoke(
                                                            LeaseRevokeRequest.newBuilder()
                                                                    .setID(2)));
                                    sites.client(
                                            0,
                                            Command.newBuilder()
                                                    .setLeaseRenew(
                                                            LeaseRenew.newBuilder().addIds(3)));
                                }
                                if (step.getCopy().hasLast()) {
                                    copiedLast.addAll(step.getCopy().getLeaseIdsList());
                                }
                                return sites.step(group, step);
                            });

            assertThat(failure).isEmpty();
            assertThat(copiedLast).containsExactlyInAnyOrder(2L, 3L, 11L);
            assertThat(sites.leases())
                    .hasSize(10)
                    .doesNotContainKey(2L)
                    .containsEntry(3L, 100L)
                    .containsEntry(11L, 50L);
            assertThat(sites.leases().get(4L)).isBetween(40L, 42L);
        }
    }

    @Test
    void noLeaseEndsWhileTheKeyspaceIsFrozenAndAThawGivesTheTimeBack() throws IOException {
        try (Sites sites = sites("frozen")) {
            sites.client(0, granting(LEASE, 10));
            sites.client(0, granting(LEASE + 1, 100));
            sites.client(0, putting("leased", "v", LEASE));
            long epoch = sites.nextEpoch();

            String failure =
                    sites.run(
                            0,
                            1,
                            epoch,
                            (group, step) -> {
                                if (step.hasRelease()) {
                                    pass(sites.store(0), 50);
                                    pass(sites.store(1), 50);
                                    assertThat(all(sites, 0).getCount()).isOne();
                                    assertThat(sites.state(1).revision())
                                            .isEqualTo(sites.state(0).revision());
                                    assertThat(sites.client(0, putting("k", "v", 0)))
                                            .isEqualTo(new Outcome.Refused(Refusal.FENCED));
                                    sites.step(0, Mover.cancellation(epoch, "enough"));
                                }
                                return sites.step(group, step);
                            });

            assertThat(failure).isEqualTo("enough");
            assertThat(sites.leases()).containsEntry(LEASE, 10L).containsEntry(LEASE + 1, 100L);
            assertThat(sites.client(0, putting("k", "v", 0))).isInstanceOf(Outcome.Applied.class);
            Erasure.ofLeftovers(step -> sites.step(1, step), epoch);
            assertThat(sites.storedEntries(1)).isOne();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void usersAlarmsTimesAndTheBackupWithItsHeldHistoryTravelToo() throws IOException {
        try (Sites sites = sites("rest")) {
            sites.store(0).setSecond(1_000);
            sites.client(0, putting("k", "2", 0));
            BackupMark mark =
                    BackupMark.newBuilder()
                            .setVersion(1)
                            .setHeld(true)
                            .setRevision(2)
                            .setTimeline("t")
                            .build();
            sites.client(0, Command.newBuilder().setBackupMark(mark));
            sites.client(0, putting("k", "3", 0));
            sites.client(0, putting("k", "4", 0));
            sites.client(0, compact(4).toBuilder());
            Command.Builder role = Command.newBuilder();
            role.getAuthBuilder().getRoleAddBuilder().setName("reader");
            sites.client(0, role);
            Command.Builder alarm = Command.newBuilder();
            alarm.getAlarmBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setAlarm(AlarmType.NOSPACE)
                    .setMemberID(9);
            sites.client(0, alarm);
            Keyspace before = sites.state(0);

            sites.moveTo(1);
            sites.store(1).store().compacted(KEYSPACE, 4).join();
            sites.store(1).restart();

            Keyspace after = sites.state(1);
            assertThat(after.backup()).isEqualTo(mark.toBuilder().setRequests(1).build());
            assertThat(after.alarms()).hasSize(1).isEqualTo(before.alarms());
            assertThat(UserRecords.record(after.auth()))
                    .isEqualTo(UserRecords.record(before.auth()));
            assertThat(after.markedSecond()).isEqualTo(1_000);
            assertThat(after.compactRevision()).isEqualTo(4);
            List<Long> held = new ArrayList<>();
            try (ReadView view = sites.store(1).store().view()) {
                view.passChanges(KEYSPACE, 3, 4, (at, _, _) -> held.add(at.main()));
            }
            assertThat(held).containsExactly(3L, 4L);
        }
    }

    @Test
    void aDeletionThatIsCompactedDuringTheCopyStillArrives() throws IOException {
        try (Sites sites = sites("hold")) {
            sites.client(0, putting("gone", "v", 0));
            AtomicBoolean done = new AtomicBoolean();

            String failure =
                    sites.run(
                            0,
                            1,
                            sites.nextEpoch(),
                            (group, step) -> {
                                if (step.hasFreeze() && !done.getAndSet(true)) {
                                    sites.client(0, command(delete("gone", "")).toBuilder());
                                    sites.client(0, putting("other", "v", 0));
                                    sites.client(0, compact(4).toBuilder());
                                    sites.store(0).store().compacted(KEYSPACE, 4).join();
                                }
                                return sites.step(group, step);
                            });

            assertThat(failure).isEmpty();
            assertThat(all(sites, 1).getKvsList())
                    .extracting(kv -> kv.getKey().toStringUtf8())
                    .containsExactly("other");
        }
    }

    @Test
    void aCommandOfAnEarlierStayIsRefusedAndAGroupThatWasLeftIsNotRead() throws IOException {
        try (Sites sites = sites("late")) {
            sites.client(0, putting("k", "v", 0));
            sites.moveTo(1);
            assertThatThrownBy(() -> all(sites, 0)).hasMessage(Refusal.FENCED.text());
            sites.moveTo(0);

            Outcome late =
                    sites.store(0)
                            .apply(
                                    putting("k", "late", 0)
                                            .setKeyspace(KEYSPACE)
                                            .setRoutingEpoch(1)
                                            .build());

            assertThat(late).isEqualTo(new Outcome.Refused(Refusal.FENCED));
            assertThat(all(sites, 0).getKvs(0).getValue().toStringUtf8()).isEqualTo("v");
        }
    }

    @Test
    void aMoveNeverReplacesDataThatTheTargetServes() throws IOException {
        try (Sites sites = sites("taken")) {
            sites.client(1, putting("former", "v", 0));

            assertThat(sites.run(0, 1, sites.nextEpoch(), sites::step)).contains("still has data");

            assertThat(all(sites, 1).getCount()).isOne();
            assertThat(sites.state(0).isServing()).isTrue();
        }
    }

    @Test
    void anErasedKeyspaceLeavesNothingToItsSuccessor() throws IOException {
        try (Sites sites = sites("erase")) {
            fill(sites);
            sites.client(0, command(delete("key", "key9")).toBuilder());
            assertThat(sites.store(0).isSweeping()).isTrue();
            ResidenceStep.Builder erase = ResidenceStep.newBuilder().setEpoch(sites.nextEpoch());
            erase.getEraseBuilder();
            assertThatThrownBy(() -> sites.step(0, erase.build()))
                    .hasMessage(Refusal.NOT_EMPTY.text());
            erase.getEraseBuilder().setServed(true);

            assertThat(sites.step(0, erase.build()).getLeftovers()).isTrue();
            sites.store(0).crash();
            assertThat(sites.step(0, erase.build()).getLeftovers()).isFalse();

            assertThat(sites.storedEntries(0)).isOne();
            ResidenceStep.Builder create = ResidenceStep.newBuilder().setEpoch(sites.nextEpoch());
            create.getCreateBuilder();
            sites.step(0, create.build());
            assertThatThrownBy(() -> sites.step(0, erase.build()))
                    .hasMessage(Refusal.STALE_STEP.text());
            assertThat(sites.client(0, putting("key3", "v", LEASE)))
                    .isEqualTo(new Outcome.Refused(Refusal.LEASE_NOT_FOUND));
            sites.client(0, putting("key3", "new", 0));
            RangeResponse fresh = all(sites, 0);
            assertThat(fresh.getCount()).isOne();
            assertThat(fresh.getHeader().getRevision()).isEqualTo(2);
            assertThat(fresh.getKvs(0).getVersion()).isOne();
            sites.assertNeighboursAreWhole();
        }
    }
}
