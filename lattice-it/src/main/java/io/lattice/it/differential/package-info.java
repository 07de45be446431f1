/// Differential testing: the same requests go to real etcd and to Lattice, and the responses must
/// match field by field. [RandomRequests] and [KubernetesRequests] generate sequences, [Lockstep]
/// runs them on both stores, and [ReplyComparison] compares the responses. [Shrinker] finds the
/// smallest list of requests that still shows a difference, and [DifferentialRun] coordinates these
/// classes. Everything runs on one thread.
@NullMarked
package io.lattice.it.differential;

import org.jspecify.annotations.NullMarked;
