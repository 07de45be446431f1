/// Implements leases: etcd's Lease service, the batching of renewals into few Raft commands, and
/// the leader's ticks. A tick is a command that advances the replicated clock by which leases
/// expire.
///
/// The code runs on background threads, on the threads that complete proposals, and on gRPC's
/// threads. Only the state machine decides whether a lease has expired; this package never does.
@NullMarked
package io.lattice.gateway.lease;

import org.jspecify.annotations.NullMarked;
