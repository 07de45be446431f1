package io.lattice.cli.setup;

import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;

/// Implements `lattice cert renew`.
@Command(
        name = "renew",
        sortOptions = false,
        description = {
            "Replace a certificate in DIR, and its key, with new ones that have the same names.",
            "The former certificate stays valid until it expires."
        })
final class CertRenewCommand extends CertificateCommand {
    @Override
    void ofNode(ClusterFolder folder, String host, Duration life) throws IOException {
        report(
                folder.renewNode(host, life),
                folder.node(host),
                "Copy it to the node, which needs no restart:\n  %s %s"
                        .formatted(folder.deploy(), host));
    }

    @Override
    void ofClient(ClusterFolder folder, String name, boolean administers, Duration life)
            throws IOException {
        report(
                folder.renewClient(name, life),
                folder.client(name),
                "It has the same access as the former one. Nothing has to change on the nodes.");
    }
}
