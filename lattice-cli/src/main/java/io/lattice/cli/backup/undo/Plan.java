package io.lattice.cli.backup.undo;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.KeyText;
import io.lattice.cli.terminal.Progress;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.console.UndoPlanView;
import io.lattice.proto.console.UndoResult;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What an undo will do to each key. [#write] does exactly that, or leaves the key alone.
public final class Plan implements AutoCloseable {
    /// How many keys of each kind a summary names.
    private static final int EXAMPLES_MAX = 5;

    private static final String FINALIZERS =
            "this deletes objects of Kubernetes without running their finalizers, so volumes and load balancers may be left behind";

    private final EtcdClient cluster;
    private final String title;

    /// The option that means the same goal at any later time, which a relative time does not.
    private final String option;

    /// What the planning could not find out, or null.
    private final @Nullable String warning;

    private final StepFile steps;
    private final Recreations recreations;
    private final QuotaCheck quota;

    /// What became of the writes.
    private final StepFile result;

    Plan(
            EtcdClient cluster,
            String title,
            String option,
            @Nullable String warning,
            StepFile steps,
            Recreations recreations,
            QuotaCheck quota,
            Path workDirectory)
            throws IOException {
        this.cluster = cluster;
        this.title = title;
        this.option = option;
        this.warning = warning;
        this.steps = steps;
        this.recreations = recreations;
        this.quota = quota;
        this.result = new StepFile(workDirectory);
    }

    /// Returns the number of keys to write.
    public long writes() {
        return steps.count(Verdict::isWrite);
    }

    /// Prints every key that is not back yet, each with what is to happen to it.
    public void list(PrintWriter out) throws IOException, InterruptedException {
        list(steps.read(verdict -> verdict != Verdict.ALREADY_BACK), out);
    }

    private static void list(Sequence<KeyStep> listed, PrintWriter out)
            throws IOException, InterruptedException {
        for (KeyStep step = listed.next(); step != null; step = listed.next()) {
            out.printf("%-10s %s%n", step.verdict().label(), KeyText.of(step.key()));
        }
    }

    /// Returns how many keys of each kind there are, and the first of them.
    public UndoPlanView summary() throws IOException, InterruptedException {
        UndoPlanView.Builder summary =
                UndoPlanView.newBuilder()
                        .setTitle(title)
                        .setRefusal(quota.refusal())
                        .setWrites(writes())
                        .setRestores(steps.count(Verdict.RESTORE::equals))
                        .setReverts(steps.count(Verdict.REVERT::equals))
                        .setDeletes(steps.count(Verdict.DELETE::equals));
        boolean deletesObjects = false;
        Sequence<KeyStep> deletes = steps.read(Verdict.DELETE::equals);
        for (KeyStep step = deletes.next(); step != null; step = deletes.next()) {
            deletesObjects |= KubernetesKeys.isObject(step.key());
        }
        summary.setWarning(
                Stream.of(deletesObjects ? FINALIZERS : null, warning)
                        .filter(Objects::nonNull)
                        .collect(Collectors.joining("; ")));
        return summary.addAllParts(parts(_ -> true, steps)).build();
    }

    /// Groups the steps with a wanted verdict by that verdict.
    private static List<UndoPlanView.Part> parts(Predicate<Verdict> wanted, StepFile... files)
            throws IOException, InterruptedException {
        Map<Verdict, UndoPlanView.Part.Builder> parts = new EnumMap<>(Verdict.class);
        for (StepFile file : files) {
            Sequence<KeyStep> all = file.read(wanted);
            for (KeyStep step = all.next(); step != null; step = all.next()) {
                UndoPlanView.Part.Builder part =
                        parts.computeIfAbsent(
                                step.verdict(),
                                verdict ->
                                        UndoPlanView.Part.newBuilder()
                                                .setDescription(verdict.description()));
                part.setKeys(part.getKeys() + 1);
                if (part.getKeys() <= EXAMPLES_MAX && step.verdict() != Verdict.ALREADY_BACK) {
                    part.addExamples(KeyText.of(step.key()));
                }
            }
        }
        return parts.values().stream().map(UndoPlanView.Part.Builder::build).toList();
    }

    /// Prints and returns the [#summary].
    ///
    /// @throws IOException if the plan does not fit the tenant's quota
    public UndoPlanView summarize(PrintWriter out) throws IOException, InterruptedException {
        UndoPlanView summary = summary();
        out.println("lattice: " + title);
        for (UndoPlanView.Part part : summary.getPartsList()) {
            out.println("  %s: %d".formatted(part.getDescription(), part.getKeys()));
            part.getExamplesList().forEach(key -> out.println("      " + key));
            if (part.getExamplesCount() > 0 && part.getKeys() > part.getExamplesCount()) {
                out.println(
                        "      and %d more".formatted(part.getKeys() - part.getExamplesCount()));
            }
        }
        if (summary.getPartsCount() == 0) {
            out.println("  no keys are affected");
        }
        requireNo(summary.getRefusal());
        if (steps.count(Verdict.LEASED::equals) > 0) {
            out.println(
                    "lattice: to write the keys with an active lease too, pass --include-leased");
        }
        if (writes() > 0) {
            out.println("lattice: if this undo is interrupted, run it again with " + option);
        }
        if (!summary.getWarning().isEmpty()) {
            out.println("lattice: warning: " + summary.getWarning());
        }
        return summary;
    }

    private static void requireNo(String refusal) throws IOException {
        if (!refusal.isEmpty()) {
            throw new IOException(refusal);
        }
    }

    /// Writes the plan. That is not atomic.
    public void write(Progress progress) throws IOException, InterruptedException {
        // Others may have used up the space since the user has read the plan.
        requireNo(quota.refusal());
        progress.begin("writing", writes());
        try {
            recreations.begin(steps);
            new Batches<>(new PlanWriter(cluster, recreations, result, progress))
                    .sendAll(steps.read(Verdict::isWrite));
        } catch (EtcdException e) {
            throw new IOException(
                    "the undo stopped after %d of %d keys: %s. %s, and run the undo again with %s."
                            .formatted(
                                    result.count(_ -> true),
                                    writes(),
                                    Sentences.clause(e.getMessage()),
                                    e.is(Refusal.NO_SPACE)
                                            ? "Do not compact, because that discards the old values. Raise the quota as docs/free-space.md describes"
                                            : "Fix the cause",
                                    option),
                    e);
        }
    }

    /// Prints what [#write] has done, with every key that could not go back.
    ///
    /// @return whether there is no such key
    public boolean report(PrintWriter out) throws IOException, InterruptedException {
        list(steps.read(Verdict::isMiss), out);
        list(result.read(Verdict::isMiss), out);
        out.println(
                "lattice: keys written: %d, already back: %d, left alone: %d"
                        .formatted(
                                result.count(Verdict::isWrite),
                                total(Verdict.ALREADY_BACK::equals),
                                total(Verdict::isMiss) + total(Verdict.HEARTBEAT::equals)));
        if (!recreations.isComplete()) {
            out.println(
                    "lattice: warning: some revisions were compacted while the undo ran. If a key was created and deleted again in those revisions, the undo could not know that, and has restored the key. Check the restored keys for any that should stay deleted.");
        }
        return total(Verdict::isMiss) == 0;
    }

    /// Returns what [#write] has done.
    public UndoResult result() throws IOException, InterruptedException {
        return UndoResult.newBuilder()
                .setWritten(result.count(Verdict::isWrite))
                .setMissed(total(Verdict::isMiss))
                .addAllMissedParts(parts(Verdict::isMiss, steps, result))
                .build();
    }

    private long total(Predicate<Verdict> wanted) {
        return steps.count(wanted) + result.count(wanted);
    }

    @Override
    public void close() throws IOException {
        try (steps) {
            result.close();
        }
    }
}
