/// Manages Ratis' log on disk: its folders and files, its repair after a crash, its fsync policy,
/// and what a node can learn from the files before Ratis opens them.
///
/// This code runs on the thread that opens the group, and must not modify a log that Ratis has
/// open. The exceptions are [io.lattice.raft.log.DelayedSync] and the classes that monitor an open
/// log or keep marker files next to it.
@NullMarked
package io.lattice.raft.log;

import org.jspecify.annotations.NullMarked;
