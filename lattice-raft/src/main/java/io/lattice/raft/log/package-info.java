/// What Ratis' log looks like on the disk: its folders and files, what a crash may leave of them, and what a node knows of them before
/// Ratis opens them. Runs on the thread that opens the group, but for [io.lattice.raft.log.DelayedSync]. Must not touch a log
/// that Ratis has open.
@NullMarked
package io.lattice.raft.log;

import org.jspecify.annotations.NullMarked;
