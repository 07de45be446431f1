package io.lattice.server.cli;

import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.migrate.Migration;
import io.lattice.cli.terminal.AddressParser;
import io.lattice.cli.terminal.BumpOptions;
import io.lattice.cli.terminal.TransportOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// Implements `lattice migrate --from URL,… --to URL,…`, which copies the keys and leases of a live
/// cluster into another cluster and keeps them synchronized. It runs until it is stopped or fails.
/// With `--once` it exits when the target has caught up.
@Command(
        name = "migrate",
        sortOptions = false,
        description = {
            "Copy the keys and leases of a running etcd or Lattice cluster to another cluster, and keep them in sync.",
            "To switch over: stop all writes to the old cluster, wait until this command prints \"in sync\", stop it, and point the clients at the new endpoints. With --once it exits by itself. Leases keep their IDs. After the command stops, they expire after their TTL unless clients renew them.",
            "You can stop it and run it again at any time, until other clients start writing to the new cluster."
        })
final class MigrateCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--from",
            paramLabel = "URL",
            split = ",",
            required = true,
            description = "Endpoints of the old cluster.")
    private List<String> from = new ArrayList<>();

    @Option(names = "--from-cacert", paramLabel = "FILE", description = CA)
    private @Nullable Path fromCa;

    @Option(names = "--from-cert", paramLabel = "FILE", description = CERTIFICATE)
    private @Nullable Path fromCertificate;

    @Option(names = "--from-key", paramLabel = "FILE", description = KEY)
    private @Nullable Path fromKey;

    @Option(names = "--from-user", paramLabel = "NAME[:PASSWORD]", description = USER)
    private @Nullable String fromUser;

    @Option(
            names = "--to",
            paramLabel = "URL",
            split = ",",
            required = true,
            description = "Endpoints of the new cluster.")
    private List<String> to = new ArrayList<>();

    @Option(names = "--to-cacert", paramLabel = "FILE", description = CA)
    private @Nullable Path toCa;

    @Option(names = "--to-cert", paramLabel = "FILE", description = CERTIFICATE)
    private @Nullable Path toCertificate;

    @Option(names = "--to-key", paramLabel = "FILE", description = KEY)
    private @Nullable Path toKey;

    @Option(names = "--to-user", paramLabel = "NAME[:PASSWORD]", description = USER)
    private @Nullable String toUser;

    @Option(
            names = "--once",
            description =
                    "Exit after copying all keys and the changes that were made during that copy.")
    private boolean once;

    @Option(
            names = "--overwrite",
            description =
                    "Make the new cluster identical to the old one even if it already has data. Keys that other clients wrote there are lost.")
    private boolean overwrite;

    @Mixin private BumpOptions raising = new BumpOptions();

    @Mixin private TransportOptions transport = new TransportOptions();

    private static final String CA =
            "The CA file for verifying the servers' certificates (default: the system's CAs).";
    private static final String CERTIFICATE = "The client certificate.";
    private static final String KEY = "The private key of the client certificate.";
    private static final String USER = "A user with full access, if authentication is enabled.";

    @Override
    public Integer call() throws IOException, InterruptedException {
        Logging.errorsOnly();
        long bump = raising.amount();
        ClusterAddress old = address("--from", from, fromCa, fromCertificate, fromKey, fromUser);
        ClusterAddress fresh = address("--to", to, toCa, toCertificate, toKey, toUser);

        try (Migration migration = new Migration(old, fresh, spec.commandLine().getOut())) {
            migration.run(overwrite, once, bump);
        }
        return Main.DONE;
    }

    private ClusterAddress address(
            String name,
            List<String> endpoints,
            @Nullable Path ca,
            @Nullable Path certificate,
            @Nullable Path key,
            @Nullable String user) {
        AddressParser parser =
                new AddressParser(spec, name, transport.transport(spec.commandLine(), Map.of()));
        return parser.address(endpoints, ca, certificate, key, parser.login(user, null));
    }
}
