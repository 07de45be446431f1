/// Writes the audit log, which has one line for each call that changes state and optionally for
/// each read. Also provides request IDs, and the escaping and joining of messages.
@NullMarked
package io.lattice.gateway.audit;

import org.jspecify.annotations.NullMarked;
