package io.lattice.server.node;

import java.io.IOException;

/// Checks that the heap fits `limits.memory_bytes`.
///
/// The launcher gives the heap a quarter of that budget. Without the key, the JVM gives it a
/// quarter of the container's or the machine's memory. Every cache, buffer and default limit of a
/// node is derived from the heap's size, including those outside the heap
/// ([io.lattice.statemachine.storage.StoreOptions#forHeap]).
public final class MemoryBudget {
    private static final int BUDGET_PER_HEAP = 4;

    /// The JVM rounds the heap up by less than this, depending on its regions and the page size.
    private static final long ROUNDING_BYTES = 32 << 20;

    private MemoryBudget() {}

    /// Throws if the heap is too large for the budget.
    ///
    /// @param budgetBytes the value of `limits.memory_bytes`, or 0 if it is not set
    public static void requireFit(long budgetBytes, long heapBytes) throws IOException {
        long allowed = budgetBytes / BUDGET_PER_HEAP;
        if (budgetBytes > 0 && heapBytes >= allowed + ROUNDING_BYTES) {
            throw new IOException(
                    "limits.memory_bytes is %d, which allows a heap of %d MiB, but the Java heap is %d MiB. Remove -Xmx from LATTICE_JAVA_OPTS. If it has no -Xmx, set the limit in the environment variable LATTICE_LIMITS_MEMORY_BYTES."
                            .formatted(budgetBytes, allowed >> 20, heapBytes >> 20));
        }
    }
}
