/// The `Inspect` service. A group serves the calls that read a tenant's data, on the scan threads.
/// The node that a client has called serves those that describe a node, once the group has checked
/// the caller.
@NullMarked
package io.lattice.gateway.inspect;

import org.jspecify.annotations.NullMarked;
