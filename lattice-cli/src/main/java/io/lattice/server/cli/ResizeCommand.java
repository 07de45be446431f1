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
            "Add the members that a cluster lacks, or remove those that it should no longer have.",
            "It changes one member at a time, and may be ended and run again at any time. Start new nodes before or"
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
                    "Remove all other members, and add none. N is the size of the cluster so far. If it is no more than"
                            + " the number of peer URLs, nothing is removed, and the cluster need not run.")
    private @Nullable Integer formerSize;

    @Option(
            names = "--before-restart",
            description =
                    "With --shrink-from: also wait while a rolling restart, from the last member to the first, would"
                            + " cost the cluster its majority.")
    private boolean beforeRestart;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description = "When to give up (default: 240).")
    private int timeoutSeconds = 240;

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description = "The CA of the servers' certificates (default: the system's).")
    private @Nullable Path ca;

    @Option(names = "--cert", paramLabel = "FILE", description = "An administrator's certificate.")
    private @Nullable Path certificate;

    @Option(names = "--key", paramLabel = "FILE", description = "The certificate's key.")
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
            description = "The password, if --user has none (default: ETCDCTL_PASSWORD).")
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
                        "found \"%s\"; allowed a number of members".formatted(text));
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
                        "found a Lattice with the release's bare name, as an earlier chart has named it; set the value `name` to that name to keep it, or to another one for a second cluster");
            }
            // Before the first installation, the certificates and the password may not exist
            // either.
            out.println("no member runs yet");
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
                out.println("the cluster does not shrink");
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
                    "--endpoints: found %d; allowed %d, one for each peer URL"
                            .formatted(clientUrls.size(), wanted.size()));
        }
        if (formerSize != null && formerSize < 0) {
            throw misused("--shrink-from: found %d; allowed 0 or more".formatted(formerSize));
        }
        if (password != null && user() == null) {
            throw misused("--password needs --user");
        }
        if (beforeRestart && formerSize == null) {
            throw misused("--before-restart needs --shrink-from");
        }
        if (timeoutSeconds < 1 || timeoutSeconds > TIMEOUT_SECONDS_MAX) {
            throw misused(
                    "--timeout: found %d; allowed 1 to %d"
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
