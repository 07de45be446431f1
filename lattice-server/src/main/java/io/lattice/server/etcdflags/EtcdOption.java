package io.lattice.server.etcdflags;

/// One of etcd's options.
///
/// @param name without dashes
/// @param standard its value if it isn't given, in the form in which it is kept
/// @param effect what it does here
/// @param meaning that in words, for whoever reads the help or the log
record EtcdOption(String name, ValueKind kind, String standard, Effect effect, String meaning) {
    /// What comes of an option.
    enum Effect {
        /// What it does in etcd.
        SAME,
        /// Nothing. The log says so if it is given.
        NONE,
        /// The node doesn't start if it is given: it would do less than was asked for.
        REFUSED
    }
}
