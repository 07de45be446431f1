package io.lattice.gateway.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;

/// Prints protobuf messages as JSON, with the field names of the `.proto` files, without
/// whitespace, and without unset fields.
public final class JsonText {
    private static final JsonFormat.Printer PRINTER =
            JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

    private JsonText() {}

    /// Returns a message as a JSON object.
    public static String of(MessageOrBuilder message) {
        return print(PRINTER, message);
    }

    /// Returns the same with the fields that are false, zero or empty.
    public static String complete(MessageOrBuilder message) {
        return print(PRINTER.alwaysPrintFieldsWithNoPresence(), message);
    }

    private static String print(JsonFormat.Printer printer, MessageOrBuilder message) {
        try {
            return printer.print(message);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(
                    "the result cannot be printed as JSON. Report this as a bug.", e);
        }
    }
}
