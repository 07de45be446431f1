/// etcd's KV service. A call is checked, routed to the proposer (mutations) or through the read index to the query executor
/// (reads), and answered. Runs on the transport's event loops and never blocks them; what may read a disk runs on a pool of its
/// own. Answers that are large are made while their clients take them ([io.lattice.gateway.kv.ChunkedRead]).
@NullMarked
package io.lattice.gateway.kv;

import org.jspecify.annotations.NullMarked;
