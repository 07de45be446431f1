/// Executes reads at a revision: Range, RangeStream, read-only transactions and HashKV. Reads run
/// against a view, which is a consistent snapshot of the store, and may run on any thread. A
/// rejected request throws a `RefusalException` that carries the etcd error.
@NullMarked
package io.lattice.statemachine.query;

import org.jspecify.annotations.NullMarked;
