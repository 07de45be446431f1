/// Reads and prints times and durations as people write them. The classes have no state.
@NullMarked
package io.lattice.server.time;

import org.jspecify.annotations.NullMarked;
