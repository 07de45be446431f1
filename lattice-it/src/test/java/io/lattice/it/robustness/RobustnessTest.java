package io.lattice.it.robustness;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.CommitSeed;
import io.lattice.it.Launcher;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.ServerFolder;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A few rounds of `scripts/robustness`, with other faults for each commit. Its command plays them again.
@Tag("faults")
class RobustnessTest {
    /// Five rounds share a cluster, and the first of their seeds is a multiple of five.
    private static final int ROUNDS_OF_A_CLUSTER = 5;

    /// These conditions are expensive, so they have rounds of their own. Each commit plays one.
    private static final List<String> HEAVY_ROUNDS =
            List.of(
                    "large-store,small-heap",
                    "aged-logs,many-processors",
                    "rogue-tenant,slow-links,late-bytes,dial-faults");

    private static final String HEAVY = String.join(",", HEAVY_ROUNDS);

    /// Beside other conditions, their detection can take minutes, so they have rounds of their own too.
    private static final String DAMAGES = "flipped-bit,bad-sector";

    /// Its round and the next one have both kinds of damage, in a file that is soon verified.
    private static final long DAMAGES_SEED = 2;

    private static final Duration LIMIT = Duration.ofMinutes(10);

    @Test
    void clientsSeeEveryPromiseKeptWhateverBefallsTheCluster() throws IOException {
        play(2, "--with=delayed-links", "--without=" + HEAVY + ",backup,moves,operator");
    }

    @Test
    void promisesAreKeptUnderHeavyConditions() throws IOException {
        String conditions = HEAVY_ROUNDS.get(Math.floorMod(CommitSeed.of(""), HEAVY_ROUNDS.size()));

        play(1, "--with=" + conditions, "--without=all", "--nodes=3");
    }

    @Test
    void theBackupRestoresAClusterThatHasLostEveryDisk() throws IOException {
        play(
                1,
                "--with=backup,groups",
                "--without=" + HEAVY + ",resizing,tenants,moves",
                "--nodes=3");
    }

    @Test
    void tenantsMoveBetweenGroupsDuringTheFaults() throws IOException {
        play(1, "--with=moves,relays", "--without=all");
    }

    @Test
    void anOperatorsStepsKeepTenantsAndCopiesApart() throws IOException {
        play(1, "--with=operator", "--patience=4m");
    }

    @Test
    void tenantsSwitchFromAnEtcdDuringTheFaults() throws IOException {
        play(2, "--adoption", "--patience=4m");
    }

    @Test
    void damagedStoresAreRepairedUnderLoad() throws IOException {
        playFrom(DAMAGES_SEED, 2, "--faults=" + DAMAGES, "--without=all", "--nodes=3");
    }

    private static void play(int rounds, String... options) throws IOException {
        playFrom(ROUNDS_OF_A_CLUSTER * CommitSeed.of(""), rounds, "--except=" + DAMAGES, options);
    }

    private static void playFrom(long seed, int rounds, String faults, String... options)
            throws IOException {
        Path directory = ServerFolder.of("robustness");
        Path program = directory.resolve("lattice/bin/lattice");
        Files.createDirectories(program.getParent());
        Launcher.write(program);

        List<String> command =
                new ArrayList<>(
                        List.of(
                                "env",
                                "LATTICE_DIST=" + directory.resolve("lattice"),
                                Tools.root().resolve("scripts/robustness").toString(),
                                "--rounds=" + rounds,
                                "--seed=" + seed,
                                "--dir=" + directory,
                                faults));
        command.addAll(List.of(options));

        Command.Result played = Command.run(LIMIT, command);

        assertThat(played.exit())
                .as("%s%n%s%s", String.join(" ", command), played.out(), played.err())
                .isZero();
    }
}
