package io.lattice.cli.tenants;

import io.lattice.proto.admin.RestrictClientRequest;
import java.util.Map;
import picocli.CommandLine.Command;

/// Implements `lattice client block`.
@Command(
        name = "block",
        sortOptions = false,
        description = {
            "Block a client for a time: refuse its requests on all nodes, and close its open streams.",
            "It cannot renew its leases, so they expire, and its locks pass to other clients.",
            "An administrator with the same name can still run `lattice status`, `top` and `client`."
        })
final class ClientBlockCommand extends ClientRestrictCommand {
    ClientBlockCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    RestrictClientRequest.Builder restriction() {
        return RestrictClientRequest.newBuilder().setBlocked(true);
    }
}
