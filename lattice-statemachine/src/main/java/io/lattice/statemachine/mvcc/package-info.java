/// Implements etcd's multi-version (MVCC) key-value model on top of the RocksDB store: records,
/// revisions, reads at a revision, the changes of one log entry, and compaction.
///
/// Any thread may read a [ReadView]. [EntryBatch] and [WriteTxn] belong to the apply thread, and
/// [Compactor] has its own thread. Nothing here depends on a clock, a random number or the
/// configuration, so the written data is a function of the Raft log alone.
@NullMarked
package io.lattice.statemachine.mvcc;

import org.jspecify.annotations.NullMarked;
