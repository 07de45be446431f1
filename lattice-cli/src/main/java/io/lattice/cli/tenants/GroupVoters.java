package io.lattice.cli.tenants;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The arguments that name a Raft group and its voters.
final class GroupVoters {
    @Parameters(paramLabel = "GROUP", description = "The group's name.")
    private String group = "";

    @Option(
            names = "--nodes",
            paramLabel = "NODE",
            split = ",",
            required = true,
            description = "The full list of the group's voting members, usually three nodes.")
    private List<String> nodes = new ArrayList<>();

    String group() {
        return group;
    }

    List<String> nodes() {
        return nodes;
    }
}
