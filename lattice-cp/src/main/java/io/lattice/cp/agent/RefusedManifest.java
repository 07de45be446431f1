package io.lattice.cp.agent;

import io.lattice.cp.document.Problem;
import java.util.List;
import java.util.stream.Collectors;

/// Describes why a node rejected the manifest in the control plane. The manifest is the set of
/// documents that describe the tenants and the Raft groups.
///
/// @param revision the control plane's revision at which the documents were read
/// @param problems all problems found; never empty
public record RefusedManifest(long revision, List<Problem> problems) {
    public RefusedManifest {
        problems = List.copyOf(problems);
    }

    /// Returns all problems, one per line.
    public String describe() {
        return problems.stream().map(Problem::toString).collect(Collectors.joining("\n"));
    }
}
