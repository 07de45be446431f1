package io.lattice.server.adoption;

import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmResponse;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.SwitchAttempt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Stops and resumes the writes of a followed etcd. The fence is the alarm CORRUPT, under a member ID that names one
/// attempt to switch. It survives restarts of etcd, and freezes its revision and its set of leases. etcd still serves
/// reads and keepalives, and still changes users.
final class SourceFence {
    private static final Logger LOG = LoggerFactory.getLogger(SourceFence.class);

    private SourceFence() {}

    static void raise(SourceMember member, long fence) {
        var _ = send(member, AlarmRequest.AlarmAction.ACTIVATE, fence);
    }

    /// Adds a second alarm to the fence of a committed switch. A copy of the cluster's directories from before the commit
    /// would abort the attempt and lift its fence, but nothing in Lattice lifts this one.
    static void seal(SourceMember member, SwitchAttempt done) {
        raise(member, ~done.getFence());
    }

    /// Returns how many fences and other alarms CORRUPT a member has.
    static long count(StatusResponse status) {
        return status.getErrorsList().stream()
                .filter(error -> error.contains(AlarmType.CORRUPT.name()))
                .count();
    }

    /// Lifts one fence if it is raised, and leaves all other alarms alone.
    static void lift(SourceMember member, long fence) {
        if (send(member, AlarmRequest.AlarmAction.DEACTIVATE, fence).getAlarmsCount() > 0) {
            LOG.info("the fence {} is lifted from {}", Long.toHexString(fence), member.endpoint());
        }
    }

    /// Lifts the fences of an adoption's aborted switches.
    static void liftAborted(SourceMember member, Adoption adoption) {
        if (adoption.getAbortedFencesCount() == 0) {
            return;
        }
        for (AlarmMember alarm : send(member, AlarmRequest.AlarmAction.GET, 0).getAlarmsList()) {
            if (adoption.getAbortedFencesList().contains(alarm.getMemberID())) {
                lift(member, alarm.getMemberID());
            }
        }
    }

    /// Checks that etcd has not changed since a switch.
    static void requireUnchanged(SourceMember member, SwitchAttempt done) throws SourceException {
        long revision = member.revision();
        if (revision != done.getRevision()) {
            throw new SourceException(
                    "etcd has changed since the switch, and Lattice lacks those changes: etcd is at revision %d, but the switch was at %d"
                            .formatted(revision, done.getRevision()));
        }
    }

    private static AlarmResponse send(
            SourceMember member, AlarmRequest.AlarmAction action, long fence) {
        return member.call(
                MaintenanceGrpc.getAlarmMethod(),
                AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarm(AlarmType.CORRUPT)
                        .setMemberID(fence)
                        .build());
    }
}
