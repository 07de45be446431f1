/// Copies a running etcd, or Lattice, into another cluster and keeps up with it, by calls that every client may make.
@NullMarked
package io.lattice.server.migrate;

import org.jspecify.annotations.NullMarked;
