package io.lattice.statemachine.inspect;

import java.util.function.BooleanSupplier;

/// The bounds of one page. A page always gets its first step, so that a scan makes progress. One
/// thread owns an instance.
public final class PageBudget {
    public static final int ROWS_MAX = 1_000;

    /// The last row may exceed this.
    private static final int BYTES_MAX = 1 << 20;

    private final int rowsMax;
    private final BooleanSupplier late;
    private int rows;
    private long bytes;
    private boolean begun;

    /// Creates the budget of a page.
    ///
    /// @param limit the most rows, or 0 for [#ROWS_MAX]
    /// @param late tells whether the time for reading is over
    public PageBudget(int limit, BooleanSupplier late) {
        this.rowsMax = limit == 0 ? ROWS_MAX : limit;
        this.late = late;
    }

    /// Returns whether the page may take one more step.
    boolean admits() {
        boolean first = !begun;
        begun = true;
        return first || (rows < rowsMax && bytes < BYTES_MAX && !isLate());
    }

    boolean isLate() {
        return late.getAsBoolean();
    }

    void addRow(int rowBytes) {
        rows++;
        bytes += rowBytes;
    }
}
