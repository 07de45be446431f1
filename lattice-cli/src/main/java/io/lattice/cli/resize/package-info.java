/// Brings the members of a running cluster in line with a list, as a client of etcd's Cluster
/// service. It runs on the thread of the command `lattice resize`, and touches no node's files.
@NullMarked
package io.lattice.cli.resize;

import org.jspecify.annotations.NullMarked;
