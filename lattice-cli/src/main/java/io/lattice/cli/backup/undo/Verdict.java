package io.lattice.cli.backup.undo;

/// What an undo does with one key.
enum Verdict {
    RESTORE("restore", "deleted, to be restored"),
    REVERT("revert", "changed, to be reverted"),
    DELETE("delete", "created, to be deleted"),
    ALREADY_BACK("done", "already back"),
    HEARTBEAT("heartbeat", "left alone, because Kubernetes keeps renewing them"),
    CONFLICT("conflict", "left alone, because others have changed them since"),
    LEASED(
            "leased",
            "left alone, because they have an active lease and may be locks or registrations"),
    LEASE_GONE("no lease", "left alone, because their lease is gone"),
    DENIED(
            "denied",
            "left alone, because this user may not write them or another key of their lease"),
    TOO_LARGE("too large", "left alone, because they need a higher limits.request_bytes");

    private final String label;
    private final String description;

    Verdict(String label, String description) {
        this.label = label;
        this.description = description;
    }

    /// Returns the word that precedes a key in a list.
    String label() {
        return label;
    }

    /// Returns the words that follow a number of keys.
    String description() {
        return description;
    }

    boolean isWrite() {
        return this == RESTORE || this == REVERT || this == DELETE;
    }

    /// Returns whether the key should have gone back, but cannot.
    boolean isMiss() {
        return !isWrite() && this != ALREADY_BACK && this != HEARTBEAT;
    }
}
