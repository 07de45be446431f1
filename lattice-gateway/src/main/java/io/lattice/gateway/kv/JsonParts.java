package io.lattice.gateway.kv;

import com.google.protobuf.MessageOrBuilder;
import io.lattice.gateway.wire.JsonText;
import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.ResponseOp;
import io.lattice.statemachine.query.AnswerPart;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/// Writes a large response as JSON, one part at a time. Each part is printed as a message that has
/// only some of the fields. The braces and brackets that belong to the whole response are then
/// stripped from it.
final class JsonParts implements PartWriter {
    private final Consumer<String> target;

    /// For each unfinished response, whether its list of key-values or nested responses is open.
    private final ArrayDeque<Boolean> open = new ArrayDeque<>();

    JsonParts(Consumer<String> target) {
        this.target = target;
    }

    @Override
    public void write(AnswerPart part) {
        target.accept(
                switch (part) {
                    case AnswerPart.Start start -> {
                        String operation = open.isEmpty() ? "" : operation(start);
                        open.push(false);
                        yield operation + "{" + fields(start.head());
                    }
                    case AnswerPart.KeyValues(var keyValues, var deleted) -> {
                        String list =
                                fields(
                                        deleted
                                                ? DeleteRangeResponse.newBuilder()
                                                        .addAllPrevKvs(keyValues)
                                                : RangeResponse.newBuilder().addAllKvs(keyValues));
                        int content = list.indexOf('[') + 1;
                        yield item(list.substring(0, content))
                                + list.substring(content, list.length() - 1);
                    }
                    case AnswerPart.End(var rest) -> {
                        String last = fields(rest);
                        yield (open.pop() ? "]" : "")
                                + (last.isEmpty() ? "" : "," + last)
                                + (open.isEmpty() ? "}" : "}}");
                    }
                });
    }

    /// Returns the text that precedes an operation's response within a transaction's response.
    private String operation(AnswerPart.Start start) {
        String name = ResponseOp.getDescriptor().findFieldByNumber(start.field()).getName();
        return item("\"responses\":[") + "{\"" + name + "\":";
    }

    /// Returns the text that precedes an item in the list of the innermost open response.
    ///
    /// @param begin the text that opens the list
    private String item(String begin) {
        return open.pop() ? begun(",") : begun("," + begin);
    }

    private String begun(String text) {
        open.push(true);
        return text;
    }

    /// Returns the JSON of a message without its outer braces.
    private static String fields(MessageOrBuilder message) {
        String text = JsonText.of(message);
        return text.substring(1, text.length() - 1);
    }
}
