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

    /// Returns whether the same configuration may be valid later, because only its surroundings are at fault.
    public boolean mayPass() {
        return problems.stream().allMatch(Problem::mayPass);
    }

    /// One problem in the configuration.
    ///
    /// @param place the source location: `file:line`, `environment LATTICE_…` or `command line`
    /// @param key the dotted key, or another subject of the problem, such as `syntax`
    /// @param message what is wrong, and what to do about it
    /// @param mayPass whether the cause is a file, the clock or the host's name, and not the configuration's text
    public record Problem(String place, String key, String message, boolean mayPass) {
        /// Creates a problem that lasts until the configuration is changed.
        public Problem(String place, String key, String message) {
            this(place, key, message, false);
        }

        /// Returns the line that operators see: `place: key: message`.
        @Override
        public String toString() {
            return place + ": " + key + ": " + message;
        }
    }
}
