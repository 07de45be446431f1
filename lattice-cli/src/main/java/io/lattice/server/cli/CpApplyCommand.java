package io.lattice.server.cli;

import io.lattice.cp.client.ControlPlaneClient;
import io.lattice.cp.client.Reading;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDifference;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.ManifestFiles;
import io.lattice.cp.document.ManifestSteps;
import io.lattice.cp.document.Problem;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.server.config.ConfigException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice cp apply FILE…`, which updates the manifest (the description of tenants and
/// Raft groups) from files. The control plane is a separate etcd or Lattice cluster that stores the
/// manifest.
///
/// The command shows the differences and asks for confirmation, unless `--yes` is given. With
/// `--dry-run` it only shows them. It applies them in one transaction, which fails if the manifest
/// has changed since it was read. Tenants and groups that the files omit are deleted only with
/// `--prune`.
@Command(
        name = "apply",
        description = {
            "Show how manifest files differ from the control plane, and then apply them.",
            "Tenants and groups that are not in the files are kept, unless you pass --prune. All changes are made in one transaction, which fails if someone else has changed the manifest in the meantime."
        })
final class CpApplyCommand implements Callable<Integer> {
    /// The default of etcd's `--max-txn-ops`, which limits compares and operations separately.
    private static final int OPERATIONS_MAX = 128;

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private CpConnection connection = new CpConnection();

    @Parameters(paramLabel = "FILE", arity = "1..*", description = "Manifest files.")
    private List<Path> files = new ArrayList<>();

    @Option(names = "--dry-run", description = "Show what would change, and change nothing.")
    private boolean dryRun;

    @Option(
            names = {"--yes", "-y"},
            description = "Do not ask for confirmation.")
    private boolean yes;

    @Option(
            names = "--prune",
            description =
                    "Remove the tenants and groups that are not in the files from the manifest.")
    private boolean prune;

    CpApplyCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
        ManifestFiles manifest = CpFiles.read(files);
        try (ControlPlaneClient client = connection.open(environment);
                ControlPlaneClient notes = connection.open(environment, PrunedTenants.PREFIX)) {
            Reading reading = client.read();
            return switch (manifest.over(reading.values(), prune)) {
                case ManifestDocuments.Outcome.Good(ManifestDocuments documents) ->
                        apply(client, notes, reading, documents);
                case ManifestDocuments.Outcome.Refused refused ->
                        CpFiles.report(refused.problems(), spec.commandLine().getErr());
            };
        } catch (ConfigException e) {
            spec.commandLine().getErr().println(e.getMessage());
            return Main.MISUSED;
        }
    }

    private int apply(
            ControlPlaneClient client,
            ControlPlaneClient notes,
            Reading reading,
            ManifestDocuments documents)
            throws IOException, ConfigException {
        DocumentDraft stored = ManifestDocuments.readable(reading.values());
        SortedMap<String, TenantDocument> former = stored.tenants();
        PrunedTenants pruned =
                new PrunedTenants(notes, former, documents.tenants(), spec.commandLine().getErr());
        List<Problem> problems = new ArrayList<>(pruned.problems());
        problems.addAll(ManifestSteps.listedNodes(former, documents));
        problems.addAll(
                AppliedAccess.problems(stored, documents, connection.node(environment), client));
        if (ManifestDocuments.parse(reading.values())
                instanceof ManifestDocuments.Outcome.Good(ManifestDocuments before)) {
            problems.addAll(ManifestSteps.problemsOfEdit(before, documents));
        }
        if (!problems.isEmpty()) {
            return CpFiles.report(problems, spec.commandLine().getErr());
        }
        PrintWriter out = spec.commandLine().getOut();
        ManifestDifference difference = ManifestDifference.between(reading.values(), documents);
        difference.lines().forEach(out::println);
        if (difference.isEmpty()) {
            out.printf("nothing to change: manifest %s%n", documents.digest());
            return Main.DONE;
        }
        if (dryRun) {
            out.printf(
                    "dry run: applying these changes would result in manifest %s%n",
                    documents.digest());
            return Main.DONE;
        }
        if (!yes && !agreed(out)) {
            throw new IOException("the changes were not confirmed, so nothing was changed");
        }
        pruned.note();
        return commit(client, reading, documents, difference);
    }

    private static boolean agreed(PrintWriter out) throws IOException {
        out.print("Apply? [y/N] ");
        out.flush();
        @Nullable String answer =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                        .readLine();
        return answer != null && (answer.strip().equals("y") || answer.strip().equals("yes"));
    }

    private int commit(
            ControlPlaneClient client,
            Reading reading,
            ManifestDocuments documents,
            ManifestDifference difference)
            throws IOException {
        TreeSet<String> rests = new TreeSet<>(difference.put().keySet());
        rests.addAll(difference.deleted());
        int operations = rests.size();
        // Concurrent puts are detected anyway, but concurrent deletes need explicit compares.
        rests.addAll(documents.neededBy(difference.put().keySet()));
        if (Math.max(operations, rests.size() + 1) > OPERATIONS_MAX) {
            throw new IOException(
                    "too many changes for one transaction: %d changes involve %d tenant and group documents, and the limit is %d. Apply the changes in several smaller parts."
                            .formatted(operations, rests.size(), OPERATIONS_MAX - 1));
        }
        OptionalLong revision =
                client.commit(reading, rests, difference.put(), difference.deleted());
        if (revision.isEmpty()) {
            throw new IOException(
                    "someone else changed the manifest after this command read it at revision "
                            + reading.revision()
                            + ", so nothing was applied. Run the command again, and review the new differences.");
        }
        spec.commandLine()
                .getOut()
                .printf(
                        "applied at revision %d: manifest %s%n",
                        revision.getAsLong(), documents.digest());
        return Main.DONE;
    }
}
