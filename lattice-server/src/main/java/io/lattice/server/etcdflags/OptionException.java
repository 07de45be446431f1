package io.lattice.server.etcdflags;

/// Thrown when an etcd option, or a combination of options, prevents the node from starting. The
/// message is written for the operator.
public final class OptionException extends Exception {
    private static final long serialVersionUID = 1L;

    /// Whether the command line is malformed, so that the usage text should be shown.
    private final boolean usage;

    private OptionException(String message, boolean usage) {
        super(message);
        this.usage = usage;
    }

    static OptionException of(String message) {
        return new OptionException(message, false);
    }

    /// Returns an exception for an option that cannot be parsed.
    static OptionException ofUsage(String message) {
        return new OptionException(message, true);
    }

    /// Returns whether the command line is malformed, so that the usage text should be shown.
    public boolean isUsage() {
        return usage;
    }
}
