/// How reads are made linearizable: for many at once, by one proof of leadership. Knows no Ratis.
@NullMarked
package io.lattice.raft.read;

import org.jspecify.annotations.NullMarked;
