package io.lattice.gateway.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cp.policy.CompactionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// When automatic compactions are due, by a clock that the test moves. A revision is written each minute.
class CompactionScheduleTest {
    private static final long START = Long.MAX_VALUE - TimeUnit.HOURS.toNanos(1);

    private long minute;
    private long compacted = -1;

    private static CompactionSchedule schedule(CompactionPolicy policy) {
        return Objects.requireNonNull(CompactionSchedule.of(policy, START));
    }

    /// The minutes at which something was due, each with the revision; every compaction succeeds at once.
    private List<String> run(CompactionSchedule schedule, long minutes, boolean leads) {
        List<String> due = new ArrayList<>();
        for (long end = minute + minutes; minute <= end; minute++) {
            long now = START + TimeUnit.MINUTES.toNanos(minute);
            long revision = schedule.poll(now, minute, compacted, leads);
            if (revision != CompactionSchedule.NOTHING) {
                due.add(minute + ":" + revision);
                compacted = revision;
                schedule.done(now);
            }
        }
        return due;
    }

    @Test
    void shortPeriodIsAlsoTheIntervalOfCompactions() {
        CompactionSchedule schedule =
                schedule(new CompactionPolicy.Periodic(Duration.ofMinutes(10)));

        assertThat(run(schedule, 45, true)).containsExactly("12:2", "22:12", "32:22", "42:32");
    }

    @Test
    void longPeriodIsCompactedEveryHour() {
        CompactionSchedule schedule = schedule(new CompactionPolicy.Periodic(Duration.ofHours(3)));

        assertThat(run(schedule, 310, true)).containsExactly("186:6", "246:66", "306:126");
    }

    @Test
    void nothingNewIsNotCompactedAgain() {
        CompactionSchedule schedule =
                schedule(new CompactionPolicy.Periodic(Duration.ofMinutes(10)));
        List<Long> due = new ArrayList<>();

        for (int i = 0; i <= 60; i++) {
            long revision = schedule.poll(START + TimeUnit.MINUTES.toNanos(i), 5, compacted, true);
            if (revision != CompactionSchedule.NOTHING) {
                due.add(revision);
                compacted = revision;
                schedule.done(START + TimeUnit.MINUTES.toNanos(i));
            }
        }

        assertThat(due).containsExactly(5L);
    }

    @Test
    void failedCompactionIsTriedAgainAfterATenthOfTheInterval() {
        CompactionSchedule schedule = schedule(new CompactionPolicy.Periodic(Duration.ofHours(1)));
        List<Integer> due = new ArrayList<>();

        for (int i = 0; i <= 80; i++) {
            if (schedule.poll(START + TimeUnit.MINUTES.toNanos(i), i + 2, compacted, true)
                    != CompactionSchedule.NOTHING) {
                due.add(i);
            }
        }

        assertThat(due).containsExactly(60, 66, 72, 78);
    }

    @Test
    void memberThatComesToLeadKnowsThePast() {
        CompactionSchedule schedule = schedule(new CompactionPolicy.Periodic(Duration.ofHours(1)));

        assertThat(run(schedule, 100, false)).isEmpty();
        assertThat(run(schedule, 10, true)).containsExactly("102:42");
    }

    @Test
    void revisionsBeyondTheRetentionGoEveryFiveMinutes() {
        CompactionSchedule schedule = schedule(new CompactionPolicy.Revisions(8));

        assertThat(run(schedule, 21, true)).containsExactly("10:2", "15:7", "20:12");
    }

    @Test
    void whatIsOffHasNoSchedule() {
        assertThat(CompactionSchedule.of(CompactionPolicy.OFF, START)).isNull();
    }
}
