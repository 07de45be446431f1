package io.lattice.server.cli;

import com.google.common.base.Strings;
import com.google.common.primitives.Ints;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.resize.Resize;
import io.lattice.cli.terminal.AddressParser;
import io.lattice.cli.terminal.TransportOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/// Implements `lattice resize`, which adds or removes members until a cluster has the given ones.
/// The Jobs of the Helm chart run it.
@Command(
        name = "resize",
        sortOptions = false,
        description = {
            "Add or remove members until the cluster has the given ones.",
            "It changes one member at a time, and you can stop it and run it again at any time. Start new nodes before or"
                    + " while it runs. Stop removed nodes only after it has succeeded."
        })
final class ResizeCommand implements Callable<Integer> {
    private static final int TIMEOUT_SECONDS_MAX = 86_400;

    /// The chart sets this variable if it would replace a dependency by an empty one of another name.
    private static final String NAMESAKE = "CHART_NAMESAKE_CONFIG";

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--peer-urls",
            paramLabel = "URL",
            split = ",",
            required = true,
            description = "The peer URLs of the members that the cluster should have.")
    private List<String> peerUrls = new ArrayList<>();

    @Option(
            names = "--endpoints",
            paramLabel = "URL",
            split = ",",
            required = true,
            description = "The client URLs of the same members.")
    private List<String> endpoints = new ArrayList<>();

    @Option(
            names = "--shrink-from",
            paramLabel = "N",
            converter = FormerSize.class,
            description =
                    "Remove the members that are not in --peer-urls, and add none. N is the current number of members. If N is not greater than the number of peer URLs, nothing is removed, and the cluster does not have to be running.")
    private @Nullable Integer formerSize;

    @Option(
            names = "--before-restart",
            description =
                    "With --shrink-from: also wait until a rolling restart, from the last member to the first, would not make the cluster lose quorum.")
    private boolean beforeRestart;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description = "Give up after this many seconds (default: 240).")
    private int timeoutSeconds = 240;

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description =
                    "The CA file for verifying the servers' certificates (default: the system's CAs).")
    private @Nullable Path ca;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "An administrator's client certificate.")
    private @Nullable Path certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "The private key of the client certificate.")
    private @Nullable Path key;

    @Option(
            names = "--user",
            paramLabel = "NAME[:PASSWORD]",
            description =
                    "A user with the role root, if authentication is enabled (default: ETCDCTL_USER).")
    private @Nullable String user;

    @Option(
            names = "--password",
            paramLabel = "PASSWORD",
            description =
                    "The password, if --user does not include one (default: ETCDCTL_PASSWORD).")
    private @Nullable String password;

    @Mixin private TransportOptions transport = new TransportOptions();

    /// Reads `--shrink-from`. Kubernetes leaves the reference to a variable in place if the variable
    /// is not set, and the chart's is not set before the first installation.
    static final class FormerSize implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            Integer size = Ints.tryParse(text.equals("$(REPLICAS)") ? "0" : text);
            if (size == null) {
                throw new TypeConversionException(
                        "expected the number of members that the cluster has now, but got \"%s\""
                                .formatted(text));
            }
            return size;
        }
    }

    ResizeCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        Integer former = formerSize;
        if (former != null && former == 0) {
            if (environment.containsKey(NAMESAKE)) {
                throw new IOException(
                        "a Lattice cluster already exists under the Helm release's bare name, as an earlier chart named it, but this chart would create an empty cluster under another name. To keep the existing cluster, set the chart value `name` to the release's name. To create a second cluster, set it to a different name.");
            }
            // Before the first installation, the certificates and the password may not exist
            // either.
            out.println("no member is running yet, so there is nothing to resize");
            return Main.DONE;
        }
        Logging.errorsOnly();
        AddressParser parser =
                new AddressParser(spec, null, transport.transport(spec.commandLine(), Map.of()));
        // A client's certificates do not say whether the members use TLS among themselves.
        List<URI> wanted = parser.urls("--peer-urls", peerUrls, "http");
        ClusterAddress address =
                parser.address(endpoints, ca, certificate, key, parser.login(user(), password()));
        check(wanted, address.endpoints());

        try (Resize resize = new Resize(address, wanted, Duration.ofSeconds(timeoutSeconds), out)) {
            if (former == null) {
                resize.grow();
            } else if (former > wanted.size()) {
                resize.shrink();
            } else {
                out.println("the cluster is not shrinking, so no member is removed");
            }
            if (former != null && beforeRestart) {
                resize.awaitSafeRestart(Math.min(former, wanted.size()));
            }
        }
        out.println("done");
        return Main.DONE;
    }

    private void check(List<URI> wanted, List<URI> clientUrls) {
        if (clientUrls.size() != wanted.size()) {
            throw misused(
                    "--endpoints has %d URL(s), but --peer-urls has %d. Pass one client URL for each peer URL."
                            .formatted(clientUrls.size(), wanted.size()));
        }
        if (formerSize != null && formerSize < 0) {
            throw misused(
                    "invalid value %d for --shrink-from: expected the number of members that the cluster has now, such as 5 to shrink from 5 to 3"
                            .formatted(formerSize));
        }
        if (password != null && user() == null) {
            throw misused("--password needs --user");
        }
        if (beforeRestart && formerSize == null) {
            throw misused("--before-restart needs --shrink-from");
        }
        if (timeoutSeconds < 1 || timeoutSeconds > TIMEOUT_SECONDS_MAX) {
            throw misused(
                    "invalid value %d for --timeout: expected 1 to %d seconds"
                            .formatted(timeoutSeconds, TIMEOUT_SECONDS_MAX));
        }
    }

    private @Nullable String user() {
        return user != null ? user : Strings.emptyToNull(environment.get("ETCDCTL_USER"));
    }

    /// Returns the separate password. The variable keeps it out of the list of processes.
    private @Nullable String password() {
        String name = user();
        return password == null && name != null && !name.contains(":")
                ? Strings.emptyToNull(environment.get("ETCDCTL_PASSWORD"))
                : password;
    }

    private ParameterException misused(String text) {
        return new ParameterException(spec.commandLine(), text);
    }
}
