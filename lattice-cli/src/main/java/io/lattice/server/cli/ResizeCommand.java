package io.lattice.server.cli;

import io.lattice.cli.resize.Resize;
import io.lattice.gateway.security.TlsFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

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
            description = "With https endpoints: the CA that their certificates chain up to.")
    private @Nullable Path ca;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "With https endpoints: an administrator's certificate.")
    private @Nullable Path certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "With https endpoints: the certificate's key.")
    private @Nullable Path key;

    @Override
    public Integer call() throws IOException, InterruptedException {
        List<URI> wanted = urls("--peer-urls", peerUrls);
        List<URI> clientUrls = urls("--endpoints", endpoints);
        check(wanted, clientUrls);
        TlsFiles tls = tls(clientUrls);
        PrintWriter out = spec.commandLine().getOut();
        Integer former = formerSize;
        Logging.errorsOnly();
        try (Resize resize =
                new Resize(clientUrls, tls, wanted, Duration.ofSeconds(timeoutSeconds), out)) {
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
        if (formerSize != null && formerSize < 1) {
            throw misused("--shrink-from: found %d; allowed 1 or more".formatted(formerSize));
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

    private @Nullable TlsFiles tls(List<URI> clientUrls) {
        if (clientUrls.stream().noneMatch(url -> "https".equals(url.getScheme()))) {
            return null;
        }
        if (certificate == null || key == null || ca == null) {
            throw misused("https endpoints need --cacert, --cert and --key");
        }
        return new TlsFiles(certificate, key, ca);
    }

    private List<URI> urls(String option, List<String> given) {
        return given.stream().map(url -> CpConnection.url(spec, option, url)).distinct().toList();
    }

    private ParameterException misused(String text) {
        return new ParameterException(spec.commandLine(), text);
    }
}
