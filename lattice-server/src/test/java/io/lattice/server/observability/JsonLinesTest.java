package io.lattice.server.observability;

import static io.lattice.gateway.audit.LogField.keyValue;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.OffsetDateTime;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class JsonLinesTest {
    private static final Instant WHEN = Instant.parse("2026-01-02T03:04:05.678901Z");

    @Test
    void aLineHasWhatCollectorsKnow() {
        String line = line("found {}", null, "it");

        assertThat(line.lines()).hasSize(1);
        assertThat(line)
                .endsWith(
                        "\"@version\":\"1\",\"message\":\"found it\",\"logger_name\":\"io.lattice.Some\","
                                + "\"thread_name\":\"worker\",\"level\":\"WARN\",\"level_value\":30000}\n");
        assertThat(OffsetDateTime.parse(parse(line).get("@timestamp").getAsString()).toInstant())
                .isEqualTo(WHEN);
    }

    @Test
    void namedArgumentsAreFieldsToo() {
        JsonObject line =
                parse(
                        line(
                                "{} {} {} {}",
                                null,
                                keyValue("text", "a \"b\"\n\u0001ü"),
                                keyValue("number", 7L),
                                keyValue("level of", Level.INFO),
                                keyValue("none", null)));

        assertThat(line.get("message").getAsString())
                .isEqualTo("text=a \"b\"\n\u0001ü number=7 level of=INFO none=null");
        assertThat(line.get("text").getAsString()).isEqualTo("a \"b\"\n\u0001ü");
        assertThat(line.get("number").getAsLong()).isEqualTo(7);
        assertThat(line.get("level of").getAsString()).isEqualTo("INFO");
        assertThat(line.get("none").isJsonNull()).isTrue();
    }

    @Test
    void anErrorHasItsStackTraceInTheSameLine() {
        String line =
                line("failed", new IllegalStateException("outer", new RuntimeException("inner")));

        assertThat(line.lines()).hasSize(1);
        assertThat(parse(line).get("stack_trace").getAsString())
                .startsWith("java.lang.IllegalStateException: outer")
                .contains("\n\tat io.lattice.", "Caused by: java.lang.RuntimeException: inner");
    }

    private static JsonObject parse(String line) {
        return JsonParser.parseString(line).getAsJsonObject();
    }

    private static String line(String message, @Nullable Throwable error, Object... arguments) {
        Logger logger = new LoggerContext().getLogger("io.lattice.Some");
        LoggingEvent event =
                new LoggingEvent(
                        JsonLinesTest.class.getName(),
                        logger,
                        Level.WARN,
                        message,
                        error,
                        arguments);
        event.setInstant(WHEN);
        event.setThreadName("worker");
        return new String(new JsonLines().encode(event), StandardCharsets.UTF_8);
    }
}
