package io.lattice.cli.recovery;

import io.lattice.proto.recovery.RecoveryAdvice.Step;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// Writes the steps of a recovery for one way of running the nodes.
sealed interface Installation permits SystemdSteps, ChartSteps {
    Step start(Set<String> nodes);

    /// Returns the steps with which nodes give their data up and join.
    ///
    /// @param firstGroup the members of `g1`, with their addresses
    List<Step> empty(Set<String> nodes, Map<String, String> firstGroup);

    List<Step> rebuild(Rebuild plan);

    /// Returns a step whose commands need an administrator's connection to the cluster.
    Step administer(String text, String... commands);

    /// Returns a step for the node on which this command runs.
    Step here(String text, String command);

    /// Returns a step whose commands run on some nodes, or once if there are none.
    static Step step(Collection<String> nodes, String text, String... commands) {
        Step.Builder step = Step.newBuilder().addAllNodes(new TreeSet<>(nodes)).setText(text);
        return step.addAllCommands(List.of(commands)).build();
    }
}
