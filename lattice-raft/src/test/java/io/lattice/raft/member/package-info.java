@NullMarked
package io.lattice.raft.member;

import org.jspecify.annotations.NullMarked;
