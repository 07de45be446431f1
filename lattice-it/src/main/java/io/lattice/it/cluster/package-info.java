/// Runs real server processes for tests: Lattice nodes and the etcd that they are compared with.
/// Nodes run on loopback or in separate network namespaces. The test's or failover driver's thread
/// calls everything here. Waits, such as those of [Await], always have a timeout.
@NullMarked
package io.lattice.it.cluster;

import org.jspecify.annotations.NullMarked;
