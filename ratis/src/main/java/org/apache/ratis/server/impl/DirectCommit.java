package org.apache.ratis.server.impl;

import org.apache.ratis.proto.RaftProtos.LogEntryProto.LogEntryBodyCase;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.raftlog.segmented.LogReader;
import org.apache.ratis.util.AutoCloseableLock;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Commits a leader's ordinary entries on the thread that completes their majority. Ratis would
/// wake its event thread for the leader's own fsync and for each follower's response.
///
/// An ordinary entry is one of the leader's own term that holds commands. Everything else is left
/// to the event thread: configurations, the entries after an uncommitted one, and earlier terms.
///
/// The member's monitor is not taken, because its holder may wait for a disk. These races are
/// harmless:
///
/// - The leader may step down meanwhile. An entry that a majority stored in the entry's own term is
///   committed whoever leads, and the log checks that term again under its own lock.
/// - The leader may append a configuration meanwhile. A later leader that has this configuration
///   also has the earlier entry. A later leader that lacks it was elected by the earlier voters.
///
/// For the same reasons, a follower may commit an ordinary entry once it knows that the entry has a majority. The leader
/// therefore announces its own fsync to each voter with which it forms one.
///
/// Thread-safe.
@NullMarked
public final class DirectCommit {
    private static final Logger LOG = LoggerFactory.getLogger(DirectCommit.class);
    private static final TimeDuration LOCK_TIMEOUT = TimeDuration.ONE_MILLISECOND;

    /// A log appender that can pass the leader's fsync on to its follower.
    public interface Announcer {
        /// Reports that the ready leader has stored an ordinary entry, and that this follower would complete the majority of
        /// that entry and of all earlier ones. Must not block.
        void announce(TermIndex stored);
    }

    private DirectCommit() {}

    /// Handles a follower's higher match index. Replaces
    /// [LeaderState#onFollowerSuccessAppendEntries].
    public static void afterResponse(
            RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
        RaftServerImpl member = (RaftServerImpl) division;
        if (!leader.isFollowerBootstrapping(follower)
                && advance(member, (LeaderStateImpl) leader)) {
            member.getTransferLeadership().onFollowerAppendEntriesReply(follower);
        } else {
            leader.onFollowerSuccessAppendEntries(follower);
        }
    }

    /// Handles a higher flush index of the member's own log. Does nothing unless the member leads.
    /// Ratis calls this hook (`patches.txt`).
    static void afterFlush(RaftServerImpl member) {
        LeaderStateImpl leader = member.getRole().getLeaderState().orElse(null);
        if (leader == null) {
            return;
        }
        announce(member, leader);
        if (!advance(member, leader)) {
            leader.submitUpdateCommitEvent();
        }
    }

    private static void announce(RaftServerImpl member, LeaderStateImpl leader) {
        RaftLogBase log = (RaftLogBase) member.getRaftLog();
        try {
            LogEntryHeader entry =
                    leader.isReady() ? ordinary(log, log.getFlushIndex(), leader) : null;
            // Read after the entry, so that no configuration before the entry is missed.
            RaftConfigurationImpl voters = member.getRaftConf();
            if (entry == null
                    || !voters.isStable()
                    || voters.getLogEntryIndex() > log.getLastCommittedIndex()) {
                return;
            }
            leader.getLogAppenders()
                    .forEach(appender -> {
                        RaftPeerId follower = appender.getFollowerId();
                        if (appender instanceof Announcer announcer
                                && voters.containsInConf(follower)
                                && voters.hasMajority(follower::equals, member.getId())) {
                            announcer.announce(entry.getTermIndex());
                        }
                    });
        } catch (IllegalStateException e) {
            LOG.debug("{}: the leadership has ended, or the log is closed", leader, e);
        }
    }

    /// Returns the entry at an index if it is of the leader's term and holds commands.
    private static @Nullable LogEntryHeader ordinary(
            RaftLogBase log, long index, LeaderStateImpl leader) {
        LogEntryHeader entry = LogReader.header(log, index);
        return entry != null
                        && entry.getTerm() == leader.getCurrentTerm()
                        && entry.getLogEntryBodyCase() == LogEntryBodyCase.STATEMACHINELOGENTRY
                ? entry
                : null;
    }

    /// Commits the entries that have a majority. Returns false if the event thread has to take
    /// over.
    private static boolean advance(RaftServerImpl member, LeaderStateImpl leader) {
        RaftLogBase log = (RaftLogBase) member.getRaftLog();
        try {
            for (long next = log.getLastCommittedIndex() + 1; next <= log.getFlushIndex(); next++) {
                LogEntryHeader entry = ordinary(log, next, leader);
                RaftConfigurationImpl voters = member.getRaftConf();
                if (entry == null || voters.getLogEntryIndex() >= next) {
                    return false;
                }
                if (!voters.hasMajority(
                        id -> hasStored(leader, id, entry.getIndex()), member.getId())) {
                    return true;
                }
                // Ratis registers a request after it has appended the entry. If the entry were
                // applied in between, the request would be kept until the term ends.
                if (leader.getTransactionContext(entry.getTermIndex()) == null
                        || !commit(member, log, entry)) {
                    return false;
                }
            }
            return true;
        } catch (IllegalStateException e) {
            LOG.debug("{}: the leadership has ended, or the log is closed", leader, e);
            return false;
        }
    }

    /// Returns whether the entry is committed now. The lock is taken here, because Ratis would wait
    /// a second for it, and then continue without it.
    private static boolean commit(RaftServerImpl member, RaftLogBase log, LogEntryHeader entry) {
        try (AutoCloseableLock locked = log.tryWriteLock(LOCK_TIMEOUT)) {
            if (locked != null
                    && member.getState()
                            .updateCommitIndex(entry.getIndex(), entry.getTerm(), true)) {
                log.getRaftLogMetrics().onLogEntryCommitted(entry);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return log.getLastCommittedIndex() >= entry.getIndex();
    }

    private static boolean hasStored(LeaderStateImpl leader, RaftPeerId follower, long index) {
        return leader.getLogAppender(follower)
                .filter(appender -> appender.getFollower().getMatchIndex() >= index)
                .isPresent();
    }
}
