package io.lattice.statemachine.metrics;

import com.google.common.base.CaseFormat;
import io.lattice.proto.command.AuthCommand;
import io.lattice.proto.command.Command;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/// Times the commands of one log entry. One command ends when the next begins, so each costs one
/// clock read. An instance belongs to the apply thread, and reveals no time to it.
public final class CommandTimer {
    /// The timings by the case of a command's operation.
    private static final Map<Enum<?>, Timings> TIMINGS = new ConcurrentHashMap<>();

    private long beganNanos = System.nanoTime();

    /// Records the time since the previous command ended, or since this timer was created.
    public void ended(Command command, boolean success) {
        long now = System.nanoTime();
        Enum<?> operation =
                command.hasAuth()
                        ? command.getAuth().getOperationCase()
                        : command.getOperationCase();
        TIMINGS.computeIfAbsent(operation, _ -> Timings.ofStore())
                .of(success)
                .record(now - beganNanos);
        beganNanos = now;
    }

    /// Passes on each operation that this process has applied, under etcd's name if it has one.
    public static void forEach(BiConsumer<String, Timings> sink) {
        TIMINGS.forEach((operation, timings) -> sink.accept(name(operation), timings));
    }

    private static String name(Enum<?> operation) {
        String name = CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, operation.name());
        return switch ((Object) operation) {
            case Command.OperationCase.COMPACT -> "Compaction";
            case Command.OperationCase.PUBLISH_MEMBER -> "ClusterMemberAttrSet";
            case AuthCommand.OperationCase.LOGIN -> "Authenticate";
            case AuthCommand.OperationCase _ -> "Auth" + name;
            default -> name;
        };
    }
}
