package io.lattice.server.observability;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.lattice.gateway.audit.AuditedFields;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.etcdserverpb.PutRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/// What a client sends stays text in every output.
final class VisibleTextTest {
    /// A forged line, an escape sequence, the C1 control CSI, a bidirectional override, a line
    /// separator, and an invisible tag beyond the basic plane.
    private static final String SENT =
            "ä\r\nFORGED" + new String(new int[] {0x1b, 0x9b, 0x202e, 0x2028, 0xe0041}, 0, 5);

    private static final String SHOWN = "ä\\r\\nFORGED\\u001b\\u009b\\u202e\\u2028\\udb40\\udc41";

    private final LoggerContext context = new LoggerContext();

    @Test
    void thePlainLogEscapesMessagesAndExceptions() {
        PlainLines layout = new PlainLines();
        layout.setContext(context);
        layout.start();

        String text = layout.doLayout(event());

        assertThat(text.lines().filter(line -> line.contains("FORGED")))
                .hasSize(4)
                .allMatch(line -> line.endsWith(SHOWN));
        assertThat(text).contains("\n\tat io.lattice", "\nCaused by: ", "\n\tSuppressed: ");
    }

    @Test
    void theJsonLogShowsNoControlsAndSaysTheSame() {
        String line = new String(new JsonLines().encode(event()), StandardCharsets.UTF_8);

        assertThat(line.strip().codePoints()).noneMatch(VisibleText::isHidden);
        var fields = JsonParser.parseString(line).getAsJsonObject();
        assertThat(fields.get("message").getAsString()).isEqualTo("key " + SENT);
        assertThat(fields.get("stack_trace").getAsString()).doesNotContain("\nFORGED");
    }

    @Test
    void aTerminalKeepsOnlyLinesAndTabs() {
        StringWriter terminal = new StringWriter();

        new PrintWriter(VisibleText.writer(terminal)).append('\t').print(SENT);

        assertThat(terminal.toString()).isEqualTo("\t" + SHOWN.replace("\\n", "\n"));
    }

    @Test
    void anAuditedKeyCannotPoseAsOtherFields() {
        assertThat(audited("a\" lease=7")).isEqualTo("key=\"a\\\" lease=7\"");
        assertThat(audited(Character.toString(0x202e))).isEqualTo("key=0xe280ae");
    }

    private static String audited(String key) {
        return AuditedFields.of(
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
    }

    private LoggingEvent event() {
        Exception error = new IOException(SENT, new IllegalArgumentException(SENT));
        error.addSuppressed(new IllegalStateException(SENT));
        return new LoggingEvent(
                "", context.getLogger("test"), Level.WARN, "key {}", error, new Object[] {SENT});
    }
}
