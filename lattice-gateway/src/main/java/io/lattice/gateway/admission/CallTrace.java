package io.lattice.gateway.admission;

import io.lattice.gateway.audit.AuditLog;
import io.lattice.proto.inspect.StageTime.Stage;
import io.lattice.raft.metrics.GroupWork;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Notes where the time of one call goes, and who its user is. The call is in one [Stage] at a time.
///
/// The threads that serve a call hand it on, so they use its trace one after another. Only a cancellation can come in
/// between, which makes the figures inexact and does no other harm. Times are those of `System.nanoTime`.
public final class CallTrace {
    /// The stages, in the order of their numbers.
    public static final List<Stage> STAGES =
            List.of(Stage.QUEUE, Stage.DISK, Stage.MEMBERS, Stage.EXECUTING, Stage.SENDING);

    private final long beganNanos;
    private final long[] spent = new long[STAGES.size()];
    private Stage stage = Stage.EXECUTING;
    private long sinceNanos;
    private String user = "";

    /// The group for whose consensus the call waits, and the readings of its clocks when the wait began.
    private @Nullable GroupWork awaited;

    private long diskNanos;
    private long applyNanos;

    public CallTrace(long beganNanos) {
        this.beganNanos = beganNanos;
        this.sinceNanos = beganNanos;
    }

    /// Returns the trace of the call that this thread is handling. Work for the node itself gets one that nobody reads.
    public static CallTrace current() {
        Admitted admitted = Admitted.ifAny();
        return admitted == null ? new CallTrace(System.nanoTime()) : admitted.trace();
    }

    /// Ends the present stage now, and begins another.
    public void enter(Stage next) {
        enter(next, System.nanoTime());
    }

    /// Does the same for a caller that has just read the clock.
    public void enter(Stage next, long nowNanos) {
        long left = Math.max(0, nowNanos - sinceNanos);
        GroupWork work = awaited;
        if (work != null) {
            awaited = null;
            left -= charge(Stage.EXECUTING, work.apply().nanosAt(nowNanos) - applyNanos, left);
            left -= charge(Stage.DISK, work.disk().nanosAt(nowNanos) - diskNanos, left);
        }
        spent[stage.getNumber()] += left;
        stage = next;
        sinceNanos = nowNanos;
    }

    private long charge(Stage busy, long nanos, long nanosMax) {
        long charged = Math.clamp(nanos, 0, nanosMax);
        spent[busy.getNumber()] += charged;
        return charged;
    }

    /// Begins a stage right after the previous one began, which saves reading the clock.
    public void continueIn(Stage next) {
        enter(next, sinceNanos);
    }

    /// Begins a wait for consensus. It counts as executing while the member applies entries, and as waiting for the disk while
    /// its log is in an fsync. The rest is the wait for the other members.
    public void awaitConsensus(GroupWork work, long nowNanos) {
        enter(Stage.MEMBERS, nowNanos);
        diskNanos = work.disk().nanosAt(nowNanos);
        applyNanos = work.apply().nanosAt(nowNanos);
        awaited = work;
    }

    /// Returns the time up to the beginning of the present stage.
    public long elapsedNanos() {
        return sinceNanos - beganNanos;
    }

    /// Returns how much of that time a stage has taken.
    public long nanosIn(Stage asked) {
        return spent[asked.getNumber()];
    }

    /// Returns the user, or an empty string while none is known.
    public String user() {
        return user;
    }

    /// Returns the callback through which authentication tells this thread's call who its user is. The audit log gets it too.
    public static AuditLog.UserNote userNote() {
        CallTrace trace = current();
        AuditLog.UserNote audit = AuditLog.userNote();
        return name -> {
            trace.user = name;
            audit.user(name);
        };
    }
}
