package io.lattice.server.etcdflags;

/// An option, or several together, that no node can be started with. The message is for whoever gave them.
public final class OptionException extends Exception {
    private static final long serialVersionUID = 1L;

    /// Whether the command line itself was wrong, so that its usage is of help.
    private final boolean usage;

    private OptionException(String message, boolean usage) {
        super(message);
        this.usage = usage;
    }

    static OptionException of(String message) {
        return new OptionException(message, false);
    }

    /// The same for an option that can't be read at all.
    static OptionException ofUsage(String message) {
        return new OptionException(message, true);
    }

    /// Whether the command line itself was wrong, so that its usage is of help.
    public boolean isUsage() {
        return usage;
    }
}
