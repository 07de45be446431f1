package io.lattice.raft.read;

import io.lattice.raft.write.ProposalFailure;
import java.util.function.Consumer;

/// Marks the failure callback of a read that another member may serve instead of this one.
@FunctionalInterface
interface RepeatableRead extends Consumer<ProposalFailure> {}
