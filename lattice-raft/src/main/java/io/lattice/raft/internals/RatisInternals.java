package io.lattice.raft.internals;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.channels.FileChannel;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.MemoizedSupplier;
import org.apache.ratis.util.Timestamp;

/// Lists the private fields and methods of Ratis 3.3.0 that this module accesses by reflection. All
/// are resolved and type-checked together, so a node fails at startup if its version of Ratis lacks
/// one. Thread-safe.
public final class RatisInternals {
    private static final Class<?> DIVISION = type("server.impl.RaftServerImpl");
    private static final Class<?> STATE_TYPE = type("server.impl.ServerState");
    private static final Class<?> UPDATER_TYPE = type("server.impl.StateMachineUpdater");
    private static final Class<?> ROLE_TYPE = type("server.impl.RoleInfo");
    private static final Class<?> FOLLOWER_TYPE = type("server.impl.FollowerState");
    private static final Class<?> WORKER_TYPE =
            type("server.raftlog.segmented.SegmentedRaftLogWorker");
    private static final Class<?> BUFFER_TYPE =
            type("server.raftlog.segmented.BufferedWriteChannel");

    // The path from a division (one member of one group) to the signal that wakes its apply thread.
    public static final RatisField<?> STATE = RatisField.of(DIVISION, "state", STATE_TYPE);
    public static final RatisField<MemoizedSupplier<?>> UPDATER =
            RatisField.of(
                    STATE_TYPE,
                    "stateMachineUpdater",
                    generic(MemoizedSupplier.class),
                    UPDATER_TYPE);
    public static final RatisField<AwaitForSignal> UPDATER_SIGNAL =
            RatisField.of(UPDATER_TYPE, "awaitForSignal", AwaitForSignal.class);

    // From a division to a follower's record of its leader's requests.
    public static final RatisField<?> ROLE = RatisField.of(DIVISION, "role", ROLE_TYPE);
    public static final RatisField<AtomicReference<?>> FOLLOWER =
            RatisField.of(
                    ROLE_TYPE, "followerState", generic(AtomicReference.class), FOLLOWER_TYPE);
    public static final RatisField<Timestamp> LAST_REQUEST =
            RatisField.of(FOLLOWER_TYPE, "lastRpcTime", Timestamp.class);
    public static final RatisField<AtomicInteger> REQUESTS_IN_FLIGHT =
            RatisField.of(FOLLOWER_TYPE, "outstandingOp", AtomicInteger.class);

    // From a log to the file of its open segment.
    public static final RatisField<?> LOG_WORKER =
            RatisField.of(SegmentedRaftLog.class, "fileLogWorker", WORKER_TYPE);
    public static final RatisField<SegmentedRaftLogOutputStream> OPEN_SEGMENT =
            RatisField.of(WORKER_TYPE, "out", SegmentedRaftLogOutputStream.class);
    public static final RatisField<?> SEGMENT_BUFFER =
            RatisField.of(SegmentedRaftLogOutputStream.class, "out", BUFFER_TYPE);
    public static final RatisField<FileChannel> SEGMENT_FILE =
            RatisField.of(BUFFER_TYPE, "fileChannel", FileChannel.class);

    /// The method that writes a segment's buffer to its file without an fsync. It takes the buffer
    /// as its argument and throws `IOException`.
    public static final MethodHandle FLUSH_BUFFER = procedure(BUFFER_TYPE, "flushBuffer");

    private RatisInternals() {}

    /// Resolves all members, by initializing this class.
    ///
    /// @throws ExceptionInInitializerError if one is missing or has another type
    public static void resolve() {}

    private static Class<?> type(String name) {
        try {
            return Class.forName(
                    "org.apache.ratis." + name, false, RatisInternals.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("this version of Ratis has no class " + name, e);
        }
    }

    @SuppressWarnings("unchecked") // Java has no class literal for a generic type.
    private static <T> Class<T> generic(Class<? super T> raw) {
        return (Class<T>) raw;
    }

    private static MethodHandle procedure(Class<?> owner, String name) {
        try {
            return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
                    .findVirtual(owner, name, MethodType.methodType(void.class));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "this version of Ratis has no method void %s.%s()"
                            .formatted(owner.getName(), name),
                    e);
        }
    }
}
