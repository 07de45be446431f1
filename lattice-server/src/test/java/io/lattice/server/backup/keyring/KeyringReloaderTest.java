package io.lattice.server.backup.keyring;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class KeyringReloaderTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(KeyringReloader.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private Path file;

    @BeforeEach
    void writeKeyring(@TempDir Path directory) throws IOException {
        file = Files.writeString(directory.resolve("keyring"), Samples.keyring());
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(log);
    }

    private List<String> errors() {
        return log.list.stream()
                .filter(line -> line.getLevel() == Level.ERROR)
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    @Test
    void keepsTheKeyringWhileTheFileIsBrokenAndSaysSoOnce() throws IOException {
        try (KeyringReloader reloader = new KeyringReloader(new KeyringSource.File(file))) {
            Files.writeString(file, Samples.keyring().substring(0, 100));
            reloader.poll();
            reloader.poll();

            assertThat(reloader.current().activeId()).isEqualTo(Samples.ACTIVE_ID);
            assertThat(errors())
                    .singleElement()
                    .asString()
                    .contains(file + ": line ", " is malformed");

            Files.writeString(file, Samples.keyring());
            KeyringFile.edit(file, old -> old.withActive(Samples.OLD_ID));
            reloader.poll();

            assertThat(reloader.current().activeId()).isEqualTo(Samples.OLD_ID);
        }
    }

    @Test
    void adoptsAKeyringWhoseWholeRotationItHasMissed() throws IOException {
        try (KeyringReloader reloader = new KeyringReloader(new KeyringSource.File(file))) {
            KeyringFile.edit(file, Keyring::withRandomKey);
            KeyringFile.edit(file, old -> old.withActive(old.ids().getLast()));
            KeyringFile.edit(file, old -> old.without(Samples.ACTIVE_ID));
            reloader.poll();

            assertThat(reloader.current().ids()).doesNotContain(Samples.ACTIVE_ID);
            assertThat(errors()).isEmpty();
        }
    }

    @Test
    void keepsTheKeyringWhenItsProgramFails() throws IOException {
        KeyringSource program = new KeyringSource.Program(List.of("cat", file.toString()));
        try (KeyringReloader reloader = new KeyringReloader(program)) {
            Files.delete(file);
            reloader.poll();

            assertThat(reloader.current().activeId()).isEqualTo(Samples.ACTIVE_ID);
            assertThat(errors()).singleElement().asString().contains("cat ended with status 1");
        }
    }
}
