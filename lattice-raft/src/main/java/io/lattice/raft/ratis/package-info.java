/// Integrates Apache Ratis into this process: its server, settings, files and metrics, and
/// Lattice's customizations of its transport and replication.
///
/// This code runs on Ratis' own threads, often under Ratis' locks. It waits for a disk or for
/// another node only where Ratis itself would.
@NullMarked
package io.lattice.raft.ratis;

import org.jspecify.annotations.NullMarked;
