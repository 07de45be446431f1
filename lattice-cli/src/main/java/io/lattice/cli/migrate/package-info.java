/// Implements `lattice migrate`, which copies a running etcd or Lattice cluster into another
/// cluster and then replicates its changes. It uses only the ordinary etcd client API.
@NullMarked
package io.lattice.cli.migrate;

import org.jspecify.annotations.NullMarked;
