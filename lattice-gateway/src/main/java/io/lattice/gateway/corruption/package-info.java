/// Automatically checks that the members of a Raft group store the same data. The check runs before
/// this node serves clients, and periodically while it is the leader.
///
/// Each group has a virtual thread for the check. It reads on the scan threads (the pool for long
/// reads) and sleeps far longer than it reads. This package never changes data. It reports a
/// mismatch through etcd's CORRUPT alarm.
@NullMarked
package io.lattice.gateway.corruption;

import org.jspecify.annotations.NullMarked;
