package io.lattice.cli.backup.undo;

/// What a user wants undone.
public sealed interface Goal {
    /// Gives the keys that one revision changed the state that they had before it.
    record Reverse(long revision) implements Goal {}

    /// Gives all keys the state that they had at a revision.
    record BackToRevision(long revision) implements Goal {}

    /// Gives all keys the state that they had when a second began.
    ///
    /// @param second seconds since 1970
    record BackToTime(long second) implements Goal {}
}
