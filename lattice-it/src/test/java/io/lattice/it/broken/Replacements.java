package io.lattice.it.broken;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.LeaseTick;
import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.store.Move;
import io.lattice.raft.GroupMember;
import io.lattice.raft.RaftHost;
import io.lattice.raft.ratis.RaftView;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.WriteTxn;
import io.lattice.statemachine.raft.ApplyListener;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.jspecify.annotations.Nullable;

/// What nodes with a defect do instead of the product's calls. Arguments of types that can't be seen here are objects.
public final class Replacements {
    /// One of so many events, or writes, meets the defect.
    private static final int EVERY = 100;

    /// Entries that are lost behind a snapshot.
    private static final int TAIL = 3;

    private static final String CHOSEN = System.getProperty(BrokenBuild.CHOSEN, "");

    /// The node that stores something else, by its folder on the command line.
    private static final boolean DIFFERENT =
            ProcessHandle.current().info().commandLine().orElseThrow().contains("/n2/");

    private static final AtomicInteger CALLS = new AtomicInteger();
    private static final Set<GroupMember> LISTENERS = ConcurrentHashMap.newKeySet();
    private static long tickedNanos = System.nanoTime();
    private static int left;

    private Replacements() {}

    private static boolean now() {
        return CALLS.incrementAndGet() % EVERY == 0;
    }

    /// Tells whether this node has a defect.
    public static boolean chosen(String defect) {
        return CHOSEN.equals(defect);
    }

    public static void forceNothing(FileChannel file, boolean metadata) {}

    public static boolean confirmAlone(Object voters, Collection<String> confirmed) {
        return true;
    }

    public static boolean assumeSameLife(Object one, Object other) {
        return true;
    }

    public static void assumeOwned(Object ownership, Object mark, long askedNanos) {}

    public static String giveNoId(Object request, long epoch) {
        return "";
    }

    public static Set<String> revokeNobody(Object access) {
        return Set.of();
    }

    public static void offerMostly(Object stream, Object event, Object interest, List<?> woken) {
        if (!now()) {
            offer(stream, event, interest, woken);
        }
    }

    public static void offerTwice(Object stream, Object event, Object interest, List<?> woken) {
        offer(stream, event, interest, woken);
        if (now()) {
            offer(stream, event, interest, woken);
        }
    }

    private static void offer(Object stream, Object event, Object interest, List<?> woken) {
        try {
            Method offer =
                    stream.getClass()
                            .getDeclaredMethod(
                                    "offer", event.getClass(), interest.getClass(), List.class);
            offer.setAccessible(true);
            offer.invoke(stream, event, interest, woken);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    public static synchronized long elapsedHere(LeaseTick tick) {
        long before = tickedNanos;
        tickedNanos = System.nanoTime();
        return TimeUnit.NANOSECONDS.toMillis(tickedNanos - before);
    }

    public static int deleteNothing(Object keys, WriteTxn txn, Object lease) {
        return 0;
    }

    public static void putDifferently(WriteTxn txn, byte[] key, ByteString value, long lease) {
        ByteString stored = DIFFERENT && now() ? value.concat(ByteString.copyFromUtf8("!")) : value;
        txn.put(key, stored, lease);
    }

    public static void noteSnapshot(ApplyListener listener, LogPosition position) {
        left = TAIL;
        listener.snapshotInstalled(position);
    }

    /// Runs on the thread that applies, as [#noteSnapshot] does.
    public static List<List<Outcome>> applyWithoutTail(
            StateStore store, LogPosition position, CommandBatch batch, LongPredicate origins) {
        if (left == 0) {
            return store.apply(position, batch, origins);
        }
        left--;
        store.advance(position);
        return Collections.nCopies(batch.getProposalsCount(), List.of());
    }

    public static boolean assumeStored(Object leadership, String raftId, long index) {
        return true;
    }

    public static void followNoLeader(Object division) {}

    /// Makes the node call [#goneIfPromoted] at each of its checks of a group.
    public static boolean denyLeader(Object group) {
        return false;
    }

    /// Reports a member as removed when it has gone from listener to voter, so that the node closes the
    /// group by [#deleteIfPromoted] and opens it again.
    public static void goneIfPromoted(
            GroupMember member, boolean wanted, Consumer<LeaveReply> gone) {
        RaftView view = member.handle().view();
        if (view.isListener()) {
            LISTENERS.add(member);
        } else if (LISTENERS.contains(member) && view.isVoter(view.raftId())) {
            gone.accept(LeaveReply.getDefaultInstance());
        }
        if (wanted || view.leader() == null) {
            member.askWhetherGone(wanted, gone);
        }
    }

    public static void deleteIfPromoted(RaftHost host, GroupMember member) throws IOException {
        if (!LISTENERS.remove(member)) {
            host.release(member);
            return;
        }
        for (Path folder : host.leave(member)) {
            FileTrees.delete(folder);
        }
    }

    public static boolean isFirstOrLast(SnapshotChunkProto.Builder chunk) {
        return chunk.getRequestIndex() == 0 || chunk.getDone();
    }

    public static InstallSnapshotRequestProto.Builder keepFirstConfiguration(
            InstallSnapshotRequestProto.Builder request) {
        return request.getSnapshotChunk().getRequestIndex() == 0
                ? request
                : request.clearLastRaftConfigurationLogEntryProto();
    }

    public static long ignoreHold(Keyspace keyspace) {
        return keyspace.compactRevision();
    }

    public static @Nullable Refusal refuseNothing(Keyspace keyspace, Command command) {
        return null;
    }

    public static boolean leadAnywhere(Object route, Keyspace keyspace) {
        return true;
    }

    public static boolean assumeResident(Keyspace keyspace) {
        return true;
    }

    public static boolean ignoreMove(Move move) {
        return false;
    }

    public static void compareNothing(Object turn, long revision) {}

    public static void raiseNoFence(Object member, long fence) {}

    public static void ignoreFailure(Object member, Exception failure) {}

    public static void closeInstead(OutputStream file) throws IOException {
        file.close();
    }
}
