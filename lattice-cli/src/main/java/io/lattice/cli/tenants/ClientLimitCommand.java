package io.lattice.cli.tenants;

import io.lattice.proto.admin.RestrictClientRequest;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Implements `lattice client limit`.
@Command(
        name = "limit",
        sortOptions = false,
        description = {
            "Limit a client's rate for a time, on all nodes and all its connections.",
            "Requests beyond the rate fail with \"too many requests\". The client keeps its watches and its leases."
        })
final class ClientLimitCommand extends ClientRestrictCommand {
    @Option(
            names = "--requests-per-second",
            paramLabel = "N",
            description = "The request rate limit, on each node.")
    private long requestsPerSecond;

    @Option(
            names = "--bytes-per-second",
            paramLabel = "SIZE",
            converter = Sizes.class,
            description = "The bandwidth limit, on each node, such as 1MiB.")
    private long bytesPerSecond;

    ClientLimitCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    RestrictClientRequest.Builder restriction() {
        if (requestsPerSecond < 0) {
            throw misused(
                    "invalid value \"%d\" for --requests-per-second: expected 1 or more"
                            .formatted(requestsPerSecond));
        }
        if (requestsPerSecond == 0 && bytesPerSecond == 0) {
            throw misused(
                    "a limit needs --requests-per-second or --bytes-per-second above 0. To refuse all requests, run `lattice client block`.");
        }
        return RestrictClientRequest.newBuilder()
                .setRequestsPerSecond(requestsPerSecond)
                .setBytesPerSecond(bytesPerSecond);
    }
}
