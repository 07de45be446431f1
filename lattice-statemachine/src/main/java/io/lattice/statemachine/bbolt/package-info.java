/// Reads and writes bbolt files. bbolt is the embedded database in which etcd stores its state, and
/// it is also the format of etcd's snapshots. This package handles pages, buckets and records, but
/// does not interpret their contents. Each object is confined to one thread.
@NullMarked
package io.lattice.statemachine.bbolt;

import org.jspecify.annotations.NullMarked;
