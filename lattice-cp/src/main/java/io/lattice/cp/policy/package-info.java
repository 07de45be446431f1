/// Per-tenant policies for lease TTLs, quotas and compaction, which a node applies before a request
/// is replicated. All types are immutable values that any thread may read.
@NullMarked
package io.lattice.cp.policy;

import org.jspecify.annotations.NullMarked;
