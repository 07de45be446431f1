/// The private members of Ratis that Lattice reaches by reflection. Thread-safe. A node doesn't start
/// if one is missing or has another type.
@NullMarked
package io.lattice.raft.internals;

import org.jspecify.annotations.NullMarked;
