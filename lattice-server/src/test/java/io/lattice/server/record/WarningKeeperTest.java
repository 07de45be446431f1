package io.lattice.server.record;

import static io.lattice.gateway.audit.LogField.keyValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.inspect.LoggedLine;
import io.lattice.proto.inspect.RecordEntry;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class WarningKeeperTest {
    @Test
    void theBareFormHasNoTextThatALineQuotes() {
        List<RecordEntry> kept = new CopyOnWriteArrayList<>();
        WarningKeeper keeper = new WarningKeeper(kept::add);
        keeper.start();
        try {
            LoggerFactory.getLogger(WarningKeeperTest.class)
                    .error(
                            "{} failed {} times: {}",
                            "/secret/a",
                            3,
                            keyValue("request", "/secret/b"),
                            new IOException("/secret/c"));
            LoggerFactory.getLogger("org.library").error("cannot read /secret/d");
        } finally {
            keeper.stop();
        }

        List<LoggedLine> lines =
                kept.stream()
                        .map(RecordEntry::getWarning)
                        .filter(line -> line.getText().contains("/secret/"))
                        .toList();
        assertThat(lines).hasSize(2).noneMatch(line -> line.getBareText().contains("secret"));
        assertThat(lines.getFirst().getBareText())
                .startsWith("(hidden) failed 3 times: request=(hidden)\n  java.io.IOException\n");
    }
}
