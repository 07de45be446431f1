package io.lattice.gateway.lock;

import com.google.common.primitives.Longs;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.concurrent.ThreadLocalRandom;

/// Carries the id of the lease that a Lock or Campaign call gets if its request names none. All
/// attempts of one call use the same id. An attempt after a move would otherwise queue behind the
/// key of the attempt before it.
public final class SessionLease implements ServerInterceptor {
    /// The metadata that holds the id.
    public static final Metadata.Key<String> ID =
            Metadata.Key.of("lattice-session-lease", Metadata.ASCII_STRING_MARSHALLER);

    private static final Context.Key<Long> CURRENT =
            Context.keyWithDefault("lattice-session-lease", 0L);

    /// Chooses the id for a client's call.
    public static void choose(Metadata headers) {
        headers.discardAll(ID);
        headers.put(ID, Long.toString(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE)));
    }

    /// Returns the id for the call that this thread is handling, or 0 if none was chosen.
    static long current() {
        return CURRENT.get();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String text = headers.get(ID);
        Long id = text == null ? null : Longs.tryParse(text);
        return id == null
                ? next.startCall(call, headers)
                : Contexts.interceptCall(
                        Context.current().withValue(CURRENT, id), call, headers, next);
    }
}
