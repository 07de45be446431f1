/// Admission control for client calls. Before a call reaches its service, this package determines
/// the call's tenant (an isolated user of the cluster, with its own keys) and checks that the
/// client's identity may use that tenant. It then checks that the call used the tenant's current
/// routing, and enforces quotas and resource limits. It also schedules tenants fairly on shared
/// threads.
///
/// The code runs on the event loops and must not block. It depends on neither consensus nor the
/// store.
@NullMarked
package io.lattice.gateway.admission;

import org.jspecify.annotations.NullMarked;
