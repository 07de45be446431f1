/// The failover test driver. It runs writers and readers against every node of a three-node
/// cluster, injects a fault, and verifies consistency. [FailoverMain] parses the command line and
/// repeats rounds, and [Fault] defines a round's fault. [Workload] runs the clients on their own
/// threads, and [History] records their results. [Replicas] reads the data afterwards, and [Ledger]
/// and [RealTime] check it. Everything except the clients runs on the main thread.
@NullMarked
package io.lattice.it.failover;

import org.jspecify.annotations.NullMarked;
