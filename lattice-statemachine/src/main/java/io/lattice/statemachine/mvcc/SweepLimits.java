package io.lattice.statemachine.mvcc;

/// Limits how much work the state machine does at once for commands that affect many keys. A large
/// deletion becomes a sweep, which hides its keys immediately and removes them from the store in
/// steps. The limits affect the intermediate stored state, but never what a reader sees. They must
/// be equal on all replicas.
///
/// @param keysMin the number of keys from which a deletion becomes a sweep; the command itself
///     writes smaller deletions
/// @param step the number of keys that one step deletes; a step runs before each log entry that
///     contains a tick (the leader's command that advances the lease clock), and further steps run
///     before every entry while many sweeps are unfinished
/// @param partBytes a log entry that writes more bytes than this is split into several batches,
///     each of whole commands; it is never split before its last tick
public record SweepLimits(int keysMin, int step, int partBytes) {
    /// The default limits. Deleting 2,000 keys takes a few milliseconds, which is an acceptable
    /// delay for a command. At 50 ticks per second, ten million keys are deleted in under two
    /// minutes.
    public static final SweepLimits DEFAULT = new SweepLimits(2_000, 2_000);

    private static final int PART_BYTES = 16 << 20;

    /// Creates limits with a `partBytes` of 16 MiB.
    public SweepLimits(int keysMin, int step) {
        this(keysMin, step, PART_BYTES);
    }

    /// Rejects a step size below 1, with which a sweep would never finish.
    public SweepLimits {
        if (step < 1) {
            throw new IllegalArgumentException("step is " + step + ", must be at least 1");
        }
    }
}
