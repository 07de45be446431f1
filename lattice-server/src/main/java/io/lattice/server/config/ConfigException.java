package io.lattice.server.config;

import java.util.List;
import java.util.stream.Collectors;

/// Thrown when the configuration is invalid. It carries every problem that was found, ordered by
/// source location, so that the operator can fix them all after one run.
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<Problem> problems;

    /// Creates an exception whose message lists one problem per line.
    ///
    /// @param problems the problems; at least one
    public ConfigException(List<Problem> problems) {
        super(problems.stream().map(Problem::toString).collect(Collectors.joining("\n")));
        this.problems = List.copyOf(problems);
    }

    /// Returns all problems. The list is never empty.
    public List<Problem> problems() {
        return problems;
    }

    /// One problem in the configuration.
    ///
    /// @param place the source location: `file:line`, `environment LATTICE_…` or `command line`
    /// @param key the dotted key, or another subject of the problem, such as `syntax`
    /// @param message what is wrong, and what to do about it
    public record Problem(String place, String key, String message) {
        /// Returns the line that operators see: `place: key: message`.
        @Override
        public String toString() {
            return place + ": " + key + ": " + message;
        }
    }
}
