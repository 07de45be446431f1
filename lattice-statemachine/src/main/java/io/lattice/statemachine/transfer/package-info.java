/// Turns the history of a keyspace into a sequence of records, and such a sequence back into a
/// store. Backups hold these records, and imports carry them through the Raft log.
///
/// One thread uses each object. Applying an import uses `HistoryOrder` and `UserRecords`, so this
/// package must not use a clock, randomness or configuration.
@NullMarked
package io.lattice.statemachine.transfer;

import org.jspecify.annotations.NullMarked;
