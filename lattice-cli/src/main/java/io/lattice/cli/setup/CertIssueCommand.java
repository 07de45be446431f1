package io.lattice.cli.setup;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Implements `lattice cert issue`.
@Command(
        name = "issue",
        sortOptions = false,
        description = {
            "Issue a certificate for a new node, client or administrator.",
            "It goes into DIR/nodes/HOST or DIR/clients/NAME. A client's certificate has no access until the cluster lists its name."
        })
final class CertIssueCommand extends CertificateCommand {
    @Option(
            names = "--alias",
            paramLabel = "HOST",
            split = ",",
            converter = Names.Host.class,
            description =
                    "With --node: further names or IP addresses by which clients reach the node, such as a load balancer's.")
    private List<String> aliases = new ArrayList<>();

    @Override
    void ofNode(ClusterFolder folder, String host, Duration life) throws IOException {
        boolean configured = FileTrees.exists(folder.configuration(host));
        report(
                folder.issueNode(host, aliases, life),
                folder.node(host),
                "%s with:\n  %s %s"
                        .formatted(
                                configured
                                        ? "Install it"
                                        : "Put the node's lattice.toml into that folder (docs/change-members.md#add-a-node). Then install the node",
                                folder.deploy(),
                                host));
    }

    @Override
    void ofClient(ClusterFolder folder, String name, boolean administers, Duration life)
            throws IOException {
        if (!aliases.isEmpty()) {
            throw mistake("--alias can be used only with --node");
        }
        report(
                folder.issueClient(name, life),
                folder.client(name),
                administers
                        ? "To make it an administrator's, run `lattice cluster close` with your own certificate. Give --admin %s, and one --admin for each administrator who is to remain. `lattice cluster access` lists them."
                                .formatted(name)
                        : "To give it a tenant of its own, run:\n  lattice tenant create TENANT --identity %1$s\nTo let it use all keys of the default tenant instead, run:\n  lattice tenant set default --add-identity %1$s"
                                .formatted(name));
    }
}
