/// Admission control for client calls. A call passes these stages before it reaches its service:
/// tenant, identity, epoch, quota, metrics. This package determines a call's tenant, checks that
/// the call used the tenant's current routing, and enforces quotas and resource limits. It also
/// schedules tenants fairly on shared threads.
///
/// The code runs on the event loops and must not block. It depends on neither consensus nor the
/// store.
@NullMarked
package io.lattice.gateway.admission;

import org.jspecify.annotations.NullMarked;
