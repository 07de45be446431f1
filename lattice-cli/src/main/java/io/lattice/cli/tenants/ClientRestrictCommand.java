package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.RestrictionText;
import io.lattice.proto.admin.RestrictClientRequest;
import io.lattice.proto.admin.RestrictionList;
import io.lattice.proto.admin.RestrictionStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/// A command that limits or blocks a client for a time.
abstract class ClientRestrictCommand extends ClientChangeCommand {
    @Option(
            names = "--for",
            paramLabel = "TIME",
            converter = TenantOptions.Times.class,
            description = "How long it lasts, such as 10m, and at most 30d (default: 1h).")
    private Duration time = Duration.ofHours(1);

    @Option(names = "--force", description = "Accept a client that no node has seen lately.")
    private boolean force;

    ClientRestrictCommand(Map<String, String> environment) {
        super(environment);
    }

    /// Returns a request that has the block or the rates.
    abstract RestrictClientRequest.Builder restriction();

    @Override
    final void run(EtcdClient cluster) throws IOException, InterruptedException {
        RestrictClientRequest request =
                restriction()
                        .setClient(client())
                        .setSeconds(time.toSeconds())
                        .setForce(force)
                        .build();
        RestrictionList result = cluster.admin(admin -> admin.restrictClient(request));
        String state =
                RestrictionText.of(
                        RestrictionStatus.newBuilder()
                                .setBlocked(request.getBlocked())
                                .setRequestsPerSecond(request.getRequestsPerSecond())
                                .setBytesPerSecond(request.getBytesPerSecond())
                                .setRemainingSeconds(request.getSeconds())
                                .build());
        List<String> sentences = new ArrayList<>(List.of(state));
        if (!client().contains(" at ")) {
            sentences.add(
                    "This applies only to the calls from that host that have neither a certificate nor a user");
        }
        if (request.getBlocked()) {
            sentences.add("Its leases will expire, so it loses its leased keys and its locks");
        }
        report(result, String.join(". ", sentences) + (sentences.size() > 1 ? "." : ""));
    }
}
