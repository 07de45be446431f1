/// How mutations become log entries: what waits, what is under way, and when the next entry is worth its cost. Knows no Ratis.
@NullMarked
package io.lattice.raft.write;

import org.jspecify.annotations.NullMarked;
