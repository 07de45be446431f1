package io.lattice.it.differential;

import com.google.protobuf.Message;
import io.grpc.Status;
import java.util.List;
import java.util.stream.Collectors;

/// A server's complete response to one request: its messages and its gRPC status.
///
/// @param messages one for a unary call that succeeded, any number for a stream
/// @param text the status message; empty if there is none
public record StoreReply(List<Message> messages, Status.Code code, String text) {
    private static final int SHOWN_CHARACTERS = 2_000;

    public StoreReply {
        messages = List.copyOf(messages);
    }

    /// Returns a successful reply with one message.
    public static StoreReply of(Message message) {
        return new StoreReply(List.of(message), Status.Code.OK, "");
    }

    public boolean isOk() {
        return code == Status.Code.OK;
    }

    /// Returns the only message of a unary reply.
    public Message single() {
        if (messages.size() != 1) {
            throw new IllegalStateException("expected one message, got " + this);
        }
        return messages.get(0);
    }

    @Override
    public String toString() {
        String shown =
                messages.stream()
                        .map(SymbolicRevisions::shorten)
                        .collect(Collectors.joining(" | "));
        if (shown.length() > SHOWN_CHARACTERS) {
            shown = shown.substring(0, SHOWN_CHARACTERS) + "…";
        }
        return isOk() ? "OK " + shown : "%s \"%s\" %s".formatted(code, text, shown);
    }
}
