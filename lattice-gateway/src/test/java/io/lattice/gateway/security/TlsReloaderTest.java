package io.lattice.gateway.security;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.X509KeyManager;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class TlsReloaderTest {
    private static final Duration INTERVAL = Duration.ofMillis(20);

    @TempDir Path directory;

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger(TlsReloader.class);
    private final List<TlsMaterial> swapped = new CopyOnWriteArrayList<>();
    private TlsFiles used;
    private TlsFiles next;
    private TlsReloader reloader;
    private DevCertificates ca;

    @BeforeEach
    void start() throws IOException {
        ca = DevCertificates.createCa(directory, Instant.now());
        used = ca.createServer("used", "n1", "localhost");
        next = ca.createServer("next", "n1", "localhost");
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.addAppender(log);
        reloader = new TlsReloader(INTERVAL);
        reloader.follow("port", used, material -> swapped::add);
    }

    @AfterEach
    void stop() {
        reloader.close();
        logger.detachAppender(log);
    }

    @Test
    void takesUpARenamedPair() throws IOException {
        rename(next.chain(), used.chain());
        rename(next.key(), used.key());

        Awaitility.await().until(() -> !swapped.isEmpty());
        assertThat(swapped.getLast().chain()).isEqualTo(TlsMaterial.load(used).chain());
        assertThat(errors()).isEmpty();
    }

    @Test
    void keepsWhatItHadAndSaysWhichFileIsBroken() throws IOException {
        rename(next.chain(), used.chain());

        Awaitility.await().until(() -> !errors().isEmpty());
        assertThat(swapped).isEmpty();
        assertThat(errors())
                .singleElement()
                .asString()
                .contains("port", used.key().toString(), "not the certificate's key");

        rename(next.key(), used.key());

        Awaitility.await().until(() -> !swapped.isEmpty());
        assertThat(errors()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({
        "client, serverAuth",
        "other host, is not valid for n1.example.com",
        "other CA, is not issued by a CA"
    })
    void noPortTakesARenewalThatThePeersWouldRefuse(String mistake, String reason)
            throws IOException {
        TlsFiles shared = ca.createServer("shared", "n1", "n1.example.com");
        TlsFiles good = ca.createServer("good", "n1", "n1.example.com");
        TlsFiles bad =
                switch (mistake) {
                    case "client" -> ca.createClient("n1");
                    case "other host" -> next;
                    default ->
                            DevCertificates.createCa(directory.resolve("other"), Instant.now())
                                    .createServer("bad", "n1", "n1.example.com");
                };
        reloader.expect(() -> List.of(amongPeers(shared)));
        reloader.follow(
                "clients", new TlsFiles(shared.chain(), shared.key(), null), _ -> swapped::add);
        reloader.follow("peers", shared, _ -> swapped::add);
        assertThat(reloader.problems()).isEmpty();

        rename(bad.chain(), shared.chain());
        rename(bad.key(), shared.key());

        Awaitility.await().until(() -> reloader.problems().toString().contains(reason));
        assertThat(swapped).isEmpty();

        rename(good.chain(), shared.chain());
        rename(good.key(), shared.key());

        Awaitility.await().until(() -> swapped.size() == 2 && reloader.problems().isEmpty());
    }

    private static CertificateUse amongPeers(TlsFiles files) {
        return new CertificateUse(files, true, true, true, "n1.example.com");
    }

    @Test
    void aDefectThatThePreviousCertificateHasTooIsReportedButDoesNotStopARenewal()
            throws IOException {
        TlsFiles files = ca.createServer("unnamed", "n1");
        reloader.expect(() -> List.of(amongPeers(files)));
        reloader.follow("peers", files, _ -> swapped::add);

        rename(next.chain(), files.chain());
        rename(next.key(), files.key());

        Awaitility.await().until(() -> !swapped.isEmpty());
        assertThat(reloader.problems()).singleElement().asString().contains("n1.example.com");
    }

    @Test
    void refusedFilesAreTriedAgainAlthoughTheyDoNotChange() throws IOException {
        TlsFiles files = ca.createServer("early", "n1");
        AtomicBoolean usable = new AtomicBoolean();
        reloader.follow(
                "peers",
                files,
                _ ->
                        material -> {
                            if (!usable.get()) {
                                throw new IOException("not yet");
                            }
                            swapped.add(material);
                        });
        rename(next.chain(), files.chain());
        rename(next.key(), files.key());
        Awaitility.await().until(() -> errors().toString().contains("not yet"));

        usable.set(true);

        Awaitility.await().until(() -> !swapped.isEmpty());
    }

    @Test
    void aMissingFileIsBroken() throws IOException {
        Files.delete(used.key());

        Awaitility.await().until(() -> !errors().isEmpty());
        assertThat(errors()).singleElement().asString().contains("does not exist");
        assertThat(swapped).isEmpty();
    }

    @Test
    void managersGiveAHandshakeOnePair() throws IOException {
        TlsMaterial first = TlsMaterial.load(used);
        TlsMaterial second = TlsMaterial.load(next);
        SwappableTls tls = new SwappableTls(first);
        X509KeyManager keys = tls.keyManager();
        String chosen = keys.chooseServerAlias("EC", null, null);

        tls.swap(second);

        assertThat(keys.getPrivateKey(chosen)).isEqualTo(first.key());
        assertThat(keys.getCertificateChain(chosen)[0]).isEqualTo(first.chain().getFirst());
        String after = keys.chooseServerAlias("EC", null, null);
        assertThat(keys.getPrivateKey(after)).isEqualTo(second.key());
        assertThat(keys.getCertificateChain(after)[0]).isEqualTo(second.chain().getFirst());
    }

    private List<String> errors() {
        return log.list.stream()
                .filter(event -> event.getLevel().equals(Level.ERROR))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    private static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}
