/// A blocking client for etcd's API and Lattice's `Admin` service, for the commands that work on a
/// running cluster. It knows nothing of a node's internals.
@NullMarked
package io.lattice.cli.client;

import org.jspecify.annotations.NullMarked;
