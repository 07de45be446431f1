/// Counts the keys of a range without scanning each one, using in-memory counts per block of
/// adjacent keys.
///
/// The apply thread keeps [KeyCounts] up to date. That class has a background thread that counts
/// blocks, and it publishes immutable [CountTree]s that any thread may read. Nothing here is
/// persisted, and no result depends on how the keys are divided into blocks.
@NullMarked
package io.lattice.statemachine.count;

import org.jspecify.annotations.NullMarked;
