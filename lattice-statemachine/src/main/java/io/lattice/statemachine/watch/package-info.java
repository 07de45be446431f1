/// Delivers applied changes to watchers. The apply thread queues each change for the watch streams
/// that watch its key, and never waits for a stream. A stream that falls behind, or a watcher that
/// starts at a past revision, catches up from recent events in memory or from the store's history.
///
/// This package starts no threads. It knows nothing of the wire protocol except how to encode an
/// event.
@NullMarked
package io.lattice.statemachine.watch;

import org.jspecify.annotations.NullMarked;
