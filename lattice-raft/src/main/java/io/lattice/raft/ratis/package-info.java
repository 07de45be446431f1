/// Ratis in this process: its server, settings, files and metrics, and all that we put in its way. Runs on Ratis' own threads, often
/// under its locks: nothing here waits for a disk or another node unless Ratis would.
@NullMarked
package io.lattice.raft.ratis;

import org.jspecify.annotations.NullMarked;
