package io.lattice.cli.recovery;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import io.lattice.statemachine.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Takes a [ModelSite] back in time in every way.
/// `-Dmodel.depth=N` sets the length up to which all sequences run. Without it, that is two, and the
/// seed chooses a quarter of those sequences to continue with a third step.
@Tag("faults")
class RecoveryModelTest {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryModelTest.class);
    private static final int SEEDED_STEPS = 12;

    private static ModelMachine machine;
    private static ModelSite first;

    private interface Action {
        void on(ModelSite site) throws Exception;
    }

    /// One step.
    ///
    /// @param replaces whether its result does not depend on the running cluster
    private record Step(
            String name, Predicate<ModelSite> applies, boolean replaces, Action action) {
        static Step inCluster(String name, String tenant, Action action) {
            return new Step(name, site -> site.serves(tenant), false, action);
        }

        static Step replacing(String name, Action action) {
            return new Step(name, _ -> true, true, action);
        }
    }

    private static final List<Step> STEPS =
            List.of(
                    Step.inCluster("write", "default", ModelSite::write),
                    new Step(
                            "create",
                            site -> site.serves("default") && !site.serves("gamma"),
                            false,
                            site -> site.create("gamma")),
                    Step.inCluster("revoke", "acme", ModelSite::revoke),
                    Step.inCluster("close", "default", ModelSite::close),
                    Step.inCluster("erase", "acme", ModelSite::erase),
                    Step.inCluster("back up", "default", site -> site.backUp(false)),
                    Step.inCluster("take over", "default", site -> site.backUp(true)),
                    Step.inCluster("restore one", "default", site -> site.restoreTenant(false)),
                    Step.inCluster(
                            "restore one earlier", "default", site -> site.restoreTenant(true)),
                    new Step("prune", _ -> true, false, ModelSite::prune),
                    new Step("follow", _ -> true, false, ModelSite::follow),
                    new Step("lose a node", site -> site.nodes() > 0, false, ModelSite::loseNode),
                    new Step(
                            "force a current survivor",
                            site -> site.nodes() > 0,
                            false,
                            site -> site.forceCurrent(0)),
                    new Step("promote", ModelSite::hasStandby, true, ModelSite::promote),
                    Step.replacing("force a stale survivor", ModelSite::forceStale),
                    Step.replacing("roll back", ModelSite::rollBack),
                    Step.replacing("start empty", ModelSite::startEmpty),
                    Step.replacing("restore all", site -> site.restore("")),
                    Step.replacing("restore all earlier", ModelSite::restoreEarlier));

    /// The steps so far, and their result.
    private record Sequence(String steps, ModelSite site) {
        Sequence then(String name, Action action) {
            Sequence next = new Sequence(steps + ", " + name, site.branch());
            LOG.info("{}", next.steps);
            try {
                action.on(next.site);
            } catch (Exception | AssertionError e) {
                LOG.error("{}: {}", next.steps, e.getMessage());
                machine.forgetMount();
                throw new AssertionError(next.steps + ": " + e.getMessage(), e);
            }
            return next;
        }
    }

    /// Thousands of stores are opened, each with several fsyncs.
    static final class InMemory implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext context)
                throws IOException {
            return Files.createTempDirectory(Path.of("/dev/shm"), "recovery-model");
        }
    }

    @BeforeAll
    static void found(@TempDir(factory = InMemory.class) Path root) throws Exception {
        machine = new ModelMachine(root);
        first = ModelSite.found(machine);
    }

    @AfterAll
    static void close() {
        machine.close();
    }

    /// Sequences that have reached the same state continue as one.
    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void everyShortSequenceKeepsThePromises() {
        Set<String> seen = new HashSet<>(Set.of(first.state()));
        SoftAssertions failures = new SoftAssertions();
        List<Sequence> open = List.of(new Sequence("begin", first));
        Integer depth = Integer.getInteger("model.depth");
        SplittableRandom random = new SplittableRandom(Seeds.single());
        for (int left = depth == null ? 3 : depth; left > 0; left--) {
            if (depth == null && left == 1) {
                open = open.stream().filter(_ -> random.nextInt(4) == 0).toList();
            }
            List<Sequence> longer = new ArrayList<>();
            Consumer<Sequence> keep = left > 1 ? longer::add : _ -> {};
            for (Sequence sequence : open) {
                STEPS.forEach(
                        step -> failures.check(() -> extend(sequence, step, seen).ifPresent(keep)));
            }
            open = longer;
        }
        failures.assertAll();
    }

    /// Returns the longer sequence if it reaches a new state.
    private static Optional<Sequence> extend(Sequence sequence, Step step, Set<String> seen) {
        if (!step.applies.test(sequence.site)
                || (step.replaces && !seen.add(step.name + sequence.site.surroundings()))) {
            return Optional.empty();
        }
        Sequence next = sequence.then(step.name, step.action);

        return seen.add(next.site.state()) ? Optional.of(next) : Optional.empty();
    }

    /// These are longer than the sequences that all run.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "erase, prune, roll back, take over",
                "force a current survivor, back up, roll back, erase",
                "force a current survivor, back up, roll back, restore one",
                "force a stale survivor, take over, prune, roll back",
                "force a stale survivor, take over, prune, roll back, take over",
                "restore one, back up, revoke, back up, roll back, prune, back up",
                "roll back, back up, start empty, take over, restore one, take over",
                "roll back, take over, prune, roll back",
                "roll back, take over, prune, roll back, take over",
                "restore all, back up, roll back, prune, restore one earlier, back up, force a current survivor, back up",
                "restore all, back up, prune, roll back",
                "restore all, back up, prune, roll back, take over"
            })
    void olderDisksKeepThePromises(String names) {
        Sequence sequence = new Sequence("begin", first);
        for (String name : Splitter.on(", ").split(names)) {
            sequence = sequence.then(name, Maps.uniqueIndex(STEPS, Step::name).get(name).action);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false", "false, true"})
    void aShareThatIsMountedLateStillRevokes(boolean forced, boolean savesMeanwhile)
            throws Exception {
        first.branch().mountLate(forced, savesMeanwhile);
    }

    static LongStream seeds() {
        return Seeds.ofModel(20);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void longSequencesKeepThePromises(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Sequence sequence = new Sequence("seed " + seed, first);
        for (int count = 0; count < SEEDED_STEPS; count++) {
            ModelSite site = sequence.site;
            // Most faults need a backup between two other steps.
            boolean saves = random.nextInt(4) == 0 && site.serves("default");
            List<Step> possible =
                    STEPS.stream()
                            .filter(step ->
                                    saves ? step.name.equals("back up") : step.applies.test(site))
                            .toList();
            Step step = possible.get(random.nextInt(possible.size()));
            sequence = sequence.then(step.name, step.action);
        }
    }
}
