/// Writes the audit log: one line for each connection and for each call that changes something.
@NullMarked
package io.lattice.gateway.audit;

import org.jspecify.annotations.NullMarked;
