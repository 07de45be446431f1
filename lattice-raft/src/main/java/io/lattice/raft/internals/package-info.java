/// Gives access by reflection to the private fields and methods of Ratis that Lattice needs. A node
/// doesn't start if one is missing or has a different type. Thread-safe.
@NullMarked
package io.lattice.raft.internals;

import org.jspecify.annotations.NullMarked;
