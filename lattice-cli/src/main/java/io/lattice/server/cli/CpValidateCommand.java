package io.lattice.server.cli;

import io.lattice.cp.document.ManifestDocuments;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice cp validate FILE…`, which checks offline whether files form a valid manifest
/// (a description of tenants and Raft groups).
@Command(
        name = "validate",
        description =
                "Check a manifest, which may be split across several files, and report all problems. It works offline. To check against the control plane, use `lattice cp apply --dry-run`.")
final class CpValidateCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "FILE", arity = "1..*", description = "Manifest files.")
    private List<Path> files = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        return switch (CpFiles.read(files).alone()) {
            case ManifestDocuments.Outcome.Good(ManifestDocuments documents) -> {
                out.printf(
                        "valid: %d group(s), %d tenant(s), manifest %s%n",
                        documents.groups().size(), documents.tenants().size(), documents.digest());
                yield Main.DONE;
            }
            case ManifestDocuments.Outcome.Refused refused ->
                    CpFiles.report(refused.problems(), spec.commandLine().getErr());
        };
    }
}
