/// What a power cut leaves of files: those of a node whose syncs were recorded, with any part of what it wrote after them.
@NullMarked
package io.lattice.raft.powercut;

import org.jspecify.annotations.NullMarked;
