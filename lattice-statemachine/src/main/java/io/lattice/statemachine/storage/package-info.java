/// Wraps RocksDB: opening a database, column families, key layout, reads, atomic write batches and
/// checkpoints. No other production package uses RocksDB directly.
///
/// Any thread may read. Batches are written by the apply thread and the compactor. This package
/// deals in bytes and column families, and does not interpret revisions or requests. It does not
/// handle failures: every RocksDB failure is thrown as a [StorageException]. Failed reads and damage
/// are also reported to the store's owner.
@NullMarked
package io.lattice.statemachine.storage;

import org.jspecify.annotations.NullMarked;
