package io.lattice.cli.setup;

import io.lattice.cli.terminal.ShellText;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Writes the file `etcdctl.env`, which points etcdctl and `lattice` at a cluster.
final class ClientEnvironment {
    static final String FILE = "etcdctl.env";

    private ClientEnvironment() {}

    /// Writes the file into a folder.
    ///
    /// @param tls the folder with `ca.crt`, `client.crt` and `client.key`, or null for plain text
    static void write(Path folder, List<URI> endpoints, @Nullable Path tls) throws IOException {
        String text =
                "# For etcdctl and lattice: source this file.\n"
                        + export(
                                "ENDPOINTS",
                                endpoints.stream()
                                        .map(URI::toString)
                                        .collect(Collectors.joining(",")));
        if (tls != null) {
            text +=
                    export("CACERT", tls.resolve("ca.crt"))
                            + export("CERT", tls.resolve("client.crt"))
                            + export("KEY", tls.resolve("client.key"));
        }
        FileTrees.replace(folder.resolve(FILE), text);
    }

    private static String export(String name, Object value) {
        return "export ETCDCTL_%s=%s\n".formatted(name, ShellText.quote(value));
    }
}
