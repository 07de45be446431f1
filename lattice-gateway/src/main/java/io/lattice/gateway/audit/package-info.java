/// Writes the audit log, which has one line for each call that changes state and optionally for
/// each read. Also provides request IDs and escaping for log output.
@NullMarked
package io.lattice.gateway.audit;

import org.jspecify.annotations.NullMarked;
