/// Backs up and restores a keyspace (one tenant's data) in etcd's snapshot format. This package
/// writes the file that `etcdctl snapshot save` receives, and builds the initial store of a new
/// cluster from such a file.
///
/// Each snapshot is processed by one thread. Nothing here takes part in applying the Raft log.
@NullMarked
package io.lattice.statemachine.backup;

import org.jspecify.annotations.NullMarked;
