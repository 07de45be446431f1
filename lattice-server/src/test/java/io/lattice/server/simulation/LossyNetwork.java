package io.lattice.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Carries calls, and disturbs one of them. Calls are numbered for each destination, so the threads of a survey do
/// not change which call that is. Thread-safe; it carries one call at a time.
public final class LossyNetwork {
    public enum Fault {
        LOST_REQUEST,
        LOST_RESPONSE,
        /// The response is lost, and the request is sent again.
        REPEATED_REQUEST,
        /// The call fails, and the request arrives at [#deliverLate].
        LATE_REQUEST,
        /// The request arrives, and the caller makes no further call.
        KILLED_CALLER
    }

    public record Call(String destination, int number, String method) {}

    private final List<Call> calls = new ArrayList<>();
    private Map<Call, Fault> faults = Map.of();
    private boolean killed;
    private @Nullable Supplier<?> late;

    /// Numbers the calls from the beginning again, and plans their faults.
    public synchronized void begin(Map<Call, Fault> planned) {
        calls.clear();
        faults = planned;
    }

    /// Ends the faults, and returns the calls since [#begin].
    public synchronized List<Call> heal() {
        assertThat(calls).as("the same command makes the same calls").containsAll(faults.keySet());
        faults = Map.of();
        killed = false;
        return calls.stream().sorted(Comparator.comparing(Call::destination)).toList();
    }

    public synchronized void deliverLate() {
        if (late != null) {
            var _ = late.get();
        }
    }

    public synchronized <T> T carry(String destination, String method, Supplier<T> handler) {
        if (killed) {
            throw silence(destination);
        }
        int earlier =
                (int) calls.stream().filter(call -> call.destination().equals(destination)).count();
        calls.add(new Call(destination, earlier + 1, method));
        Fault fault = faults.get(calls.getLast());
        if (fault == null) {
            return handler.get();
        }
        return switch (fault) {
            case LOST_REQUEST -> throw silence(destination);
            case LOST_RESPONSE, KILLED_CALLER -> {
                var _ = handler.get();
                killed = fault == Fault.KILLED_CALLER;
                throw silence(destination);
            }
            case REPEATED_REQUEST -> {
                var _ = handler.get();
                yield handler.get();
            }
            case LATE_REQUEST -> {
                late = handler;
                throw silence(destination);
            }
        };
    }

    public static StatusRuntimeException silence(String destination) {
        return Status.UNAVAILABLE
                .withDescription(destination + " does not respond")
                .asRuntimeException();
    }
}
