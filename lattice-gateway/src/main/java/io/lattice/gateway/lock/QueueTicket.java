package io.lattice.gateway.lock;

import com.google.common.base.Splitter;
import io.grpc.Context;
import io.grpc.Metadata;
import io.lattice.gateway.auth.Credentials;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Remembers that a Lock or Campaign call has joined its queue, and as which user. With it, an
/// attempt on another member goes on waiting, although the call's token may have expired long ago.
///
/// The node that has the client's connection keeps the ticket for all attempts. A relay carries it to
/// the serving member and back. It is never read from a client's metadata. Thread-safe.
public final class QueueTicket {
    /// The name of the ticket in a relayed call and in the trailers of its refusal.
    public static final Metadata.Key<String> RELAYED =
            Metadata.Key.of("lattice-queue-ticket", Metadata.ASCII_STRING_MARSHALLER);

    /// A longer name might not fit into the trailers. Such a user's call needs its token again.
    private static final int USER_CHARS_MAX = 1_024;

    private static final Context.Key<QueueTicket> CURRENT = Context.key(RELAYED.name());

    private volatile @Nullable Entry entry;

    /// A call's entry in its queue.
    ///
    /// @param revision the create revision of the call's key
    /// @param user the user of the call's token, or empty if no token was validated
    record Entry(long lease, long revision, String user) {}

    /// Returns the ticket of the call that this thread is handling, or null if it needs none.
    public static @Nullable QueueTicket current() {
        return CURRENT.get();
    }

    /// Returns a context for the call that has this ticket.
    public Context in(Context context) {
        return context.withValue(CURRENT, this);
    }

    /// Returns the entry that an earlier attempt of the current call has made, or null.
    static @Nullable Entry earlier() {
        QueueTicket ticket = current();
        return ticket == null ? null : ticket.entry;
    }

    /// Returns an entry for the user of the current call.
    static Entry entry(long lease, long revision) {
        String user = Credentials.keptUser();
        return new Entry(
                lease, revision, user == null || user.length() > USER_CHARS_MAX ? "" : user);
    }

    /// Records that the current call has nothing left to do but wait.
    static void issue(Entry entry) {
        QueueTicket ticket = current();
        if (ticket != null) {
            ticket.entry = entry;
        }
    }

    /// Returns the ticket as ASCII text, or null if the call has not joined its queue.
    public @Nullable String encode() {
        Entry known = entry;
        if (known == null) {
            return null;
        }
        byte[] user = known.user.getBytes(StandardCharsets.UTF_8);
        return known.lease + ":" + known.revision + ":" + Base64.getEncoder().encodeToString(user);
    }

    /// Takes over the result of another node's [#encode]. Null changes nothing.
    public void update(@Nullable String encoded) {
        if (encoded != null) {
            List<String> parts = Splitter.on(':').splitToList(encoded);
            byte[] user = Base64.getDecoder().decode(parts.get(2));
            entry =
                    new Entry(
                            Long.parseLong(parts.get(0)),
                            Long.parseLong(parts.get(1)),
                            new String(user, StandardCharsets.UTF_8));
        }
    }
}
