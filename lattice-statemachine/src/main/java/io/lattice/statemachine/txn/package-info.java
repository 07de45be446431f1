/// Implements the semantics of etcd's key-value requests: stateless validation, permission checks,
/// transactions and their operations, and etcd's errors. The `apply` package uses it for writes and
/// the `query` package for reads. The code runs on the caller's thread.
@NullMarked
package io.lattice.statemachine.txn;

import org.jspecify.annotations.NullMarked;
