package io.lattice.it.disks;

import io.lattice.it.disks.Play.Outcome;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps a scenario's servers from one play to the next, and replaces them after a play has failed.
final class Stage implements AutoCloseable {
    private final ScenarioKind kind;
    private final Supplier<Scenario.Site> sites;
    private @Nullable Scenario scenario;

    /// @param sites supplies an unused site for each set of servers
    Stage(ScenarioKind kind, Supplier<Scenario.Site> sites) {
        this.kind = kind;
        this.sites = sites;
    }

    List<Combination> record() throws IOException {
        return new Play(scenario()).record();
    }

    Outcome play(Combination fault) throws IOException {
        try {
            Outcome outcome = new Play(scenario()).with(fault);
            if (fault.failure() == Failure.BAD_SECTOR && scenario().cluster.size() > 1) {
                // The member may have repaired itself, which it does only once a day.
                close();
            }
            return outcome;
        } catch (AssertionError | RuntimeException e) {
            close();
            throw e;
        }
    }

    private Scenario scenario() throws IOException {
        if (scenario == null) {
            scenario = kind.create(sites.get());
            scenario.setUp();
        }
        return scenario;
    }

    @Override
    public void close() throws IOException {
        Scenario ended = scenario;
        scenario = null;
        if (ended != null) {
            ended.close();
        }
    }
}
