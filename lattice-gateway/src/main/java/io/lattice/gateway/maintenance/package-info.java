/// Implements node and data maintenance: etcd's Maintenance and Cluster services for operators,
/// automatic compaction, storage quotas, and reclaiming the disk space of deleted data.
/// Long-running work runs on background threads.
@NullMarked
package io.lattice.gateway.maintenance;

import org.jspecify.annotations.NullMarked;
