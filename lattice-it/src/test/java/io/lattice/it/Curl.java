package io.lattice.it;

import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.TestCertificates;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// curl with a client certificate, which most people have at hand.
public final class Curl {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private Curl() {}

    /// What curl prints.
    ///
    /// @throws IllegalStateException if it fails
    public static String run(TestCertificates tls, String... arguments) {
        Stream<String> command =
                Stream.of(
                        "curl",
                        "-sS",
                        "--cacert",
                        tls.ca().toString(),
                        "--cert",
                        tls.clientCertificate().toString(),
                        "--key",
                        tls.clientKey().toString());
        List<String> whole = Stream.concat(command, Stream.of(arguments)).toList();
        return Command.run(LIMIT, whole).orThrow().out();
    }
}
