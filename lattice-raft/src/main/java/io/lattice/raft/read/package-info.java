/// Makes reads linearizable with Raft's read index protocol. One confirmation of leadership serves
/// a whole batch of reads. This package does not depend on Ratis.
@NullMarked
package io.lattice.raft.read;

import org.jspecify.annotations.NullMarked;
