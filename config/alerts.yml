# Alert rules for Prometheus. Load them with `rule_files`, and check changes with `promtool check rules`.
#
# Scrape each cluster as a job of its own. Every alert has the labels job and cluster_name, and an alert about one node
# also has the label member, which is the node's name in `lattice status`.
# runbook_url is relative to the installation directory. Prefix it with the address at which you publish the manual.
groups:
  - name: lattice
    rules:
      # These two series are 1, and give the alerts their names. Nodes of 0.5.0 and earlier are named by job and instance.
      - record: lattice:cluster
        expr: |
          topk by (job) (1, group by (job, cluster_name) (lattice_node_info))
            or on (job)
          label_replace(group by (job) (lattice_adapter_etcd_requests_total), "cluster_name", "$1", "job", "(.*)")

      - record: lattice:node
        expr: |
          (
            group by (job, instance, member) (lattice_node_info)
              or on (job, instance)
            label_replace(group by (job, instance) (lattice_adapter_etcd_requests_total), "member", "$1", "instance", "(.*)")
          ) * on (job) group_left (cluster_name) lattice:cluster

      - alert: LatticeClusterDown
        expr: |
          (max by (job) (up) == 0)
            * on (job) group_left (cluster_name) topk by (job) (1, last_over_time(lattice:cluster[1d]))
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus reaches no node of {{ $labels.cluster_name }}"
          description: >-
            Either all nodes are down, or Prometheus cannot reach their metrics ports. Run `lattice status` to tell
            which. No other alert can fire meanwhile.
          runbook_url: docs/troubleshooting.md#latticeclusterdown

      # Around a change of the leader, two scrapes may show one leader each.
      - alert: LatticeClusterSplit
        expr: |
          (count by (job, group) (max by (job, group, instance) (lattice_group_leading) == 1) > 1)
            * on (job) group_left (cluster_name) lattice:cluster
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Group {{ $labels.group }} of {{ $labels.cluster_name }} has {{ $value }} leaders"
          description: >-
            The nodes form separate clusters that accept different writes, for example because one was restored
            while the others kept running. Do not empty any node. Run `lattice status` to see which nodes belong
            together, and `lattice recover` on a node for the steps.
          runbook_url: docs/troubleshooting.md#latticeclustersplit

      # A group without a leader raises LatticeNoLeader instead.
      - alert: LatticeCannotLinearize
        expr: |
          (
            lattice_lin_bound_can_linearize < 1
              unless on (job) max by (job, group) (lattice_group_leader_elected) == 0
          ) * on (job, instance) group_left (cluster_name, member) lattice:node
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.cluster_name }} cannot serve linearizable reads"
          description: >-
            Its clients receive UNAVAILABLE. Run `lattice status` to see whether the node has lost its leader
            (lattice_leader_elected) or the control plane (lattice_cp_cache_state).
          runbook_url: docs/troubleshooting.md#latticecannotlinearize

      - alert: LatticeControlPlaneCacheNotFresh
        expr: |
          (lattice_cp_cache_state != 0)
            * on (job, instance) group_left (cluster_name, member) lattice:node
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.cluster_name }} has not heard from the control plane"
          description: >-
            The node's cached copy of the cluster's configuration (the manifest) is in state {{ $value }} (1: Cached, 2:
            Stale, 3: Expired). From state 2 on, linearizable reads are refused. In state 3, lease grants and
            administration are refused too. Bring the control plane back, or repair the node's connection to it.
          runbook_url: docs/troubleshooting.md#latticecontrolplanecachenotfresh

      - alert: LatticeManifestRefused
        expr: |
          (lattice_cp_manifest_refused == 1)
            * on (job, instance) group_left (cluster_name, member) lattice:node
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.cluster_name }} refuses the control plane's manifest"
          description: >-
            The node keeps using the previous manifest (the cluster's configuration), and refuses linearizable reads
            once that is too old. Run `lattice cp show` or read the node's log to see the error, and correct the
            manifest now.
          runbook_url: docs/troubleshooting.md#latticemanifestrefused

      # Other codes are refusals that clients handle, as for an expired token. Calls that wait also end by their clients' choice.
      # A call counts when it begins, and its error when it ends, so the share must be limited to 1.
      - alert: LatticeErrorRateHigh
        expr: |
          clamp_max(
            sum by (job, instance) (rate(lattice_adapter_etcd_errors_total{
              code=~"UNAVAILABLE|INTERNAL|DATA_LOSS|DEADLINE_EXCEEDED",
              operation!~"watch|lease_keep_alive|lock|campaign|observe|snapshot"}[2m]))
            / sum by (job, instance) (rate(lattice_adapter_etcd_requests_total[2m])) > 0.01,
            1
          ) * on (job, instance) group_left (cluster_name, member) lattice:node
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.cluster_name }} fails {{ $value | humanizePercentage }} of its calls"
          description: >-
            Look up the operations and status codes in the metric lattice_adapter_etcd_errors_total, and the errors'
            texts in the clients' logs.
          runbook_url: docs/troubleshooting.md#latticeerrorratehigh

      - alert: LatticeRevisionStalled
        expr: |
          (
            sum by (job) (changes(lattice_kv_revision[2m])) == 0
              and sum by (job) (rate(lattice_adapter_etcd_errors_total{
                code=~"UNAVAILABLE|INTERNAL|DATA_LOSS|DEADLINE_EXCEEDED|CANCELLED", operation="put"}[2m])) > 0
          ) * on (job) group_left (cluster_name) lattice:cluster
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The revisions of {{ $labels.cluster_name }} are not advancing, and puts fail or time out"
          description: >-
            Nothing is being written. Run `lattice status` to find the cause. The metric
            lattice_adapter_etcd_errors_total shows the status codes of the puts.
          runbook_url: docs/troubleshooting.md#latticerevisionstalled

      - alert: LatticeNoLeader
        expr: |
          (max by (job, group) (lattice_group_leader_elected) == 0)
            * on (job) group_left (cluster_name) lattice:cluster
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "Group {{ $labels.group }} of {{ $labels.cluster_name }} has no leader"
          description: >-
            Writes and linearizable reads wait and time out. Run `lattice status`, start the voters that are down, and
            check that a majority of them can reach each other on their Raft ports.
          runbook_url: docs/troubleshooting.md#latticenoleader

      # Each node that has restarted explains one change. The half allows for the extrapolation of increase().
      - alert: LatticeLeaderChangesOften
        expr: |
          (
            max by (job, group) (increase(lattice_group_leader_changes_total[15m]))
              - on (job) group_left sum by (job) (changes(process_start_time_seconds[15m]) > bool 0) > 3.5
          ) * on (job) group_left (cluster_name) lattice:cluster
        labels:
          severity: warning
        annotations:
          summary: "The leader of group {{ $labels.group }} of {{ $labels.cluster_name }} has changed more than three times in 15 minutes"
          description: >-
            Check for slow disks (lattice_wal_fsync_duration_seconds), long pauses (jvm_gc_collection_seconds) and
            packet loss.
          runbook_url: docs/troubleshooting.md#latticeleaderchangesoften

      # The second part is for nodes of 0.5.0 and earlier, which know their peers only by member id.
      - alert: LatticeNodeDown
        expr: |
          (
            max by (job, member) (lattice_peer_responds) == 0
              or (
                label_replace(max by (job, Remote) (etcd_network_active_peers) == 0, "member", "$1", "Remote", "(.*)")
                  unless on (job) lattice_peer_responds
              )
          ) * on (job) group_left (cluster_name) lattice:cluster
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.cluster_name }} does not respond to any other node"
          description: >-
            The node is down or cut off. Start it, or repair its network connection. If one more node fails, the cluster
            may lose its majority.
          runbook_url: docs/troubleshooting.md#latticenodedown

      - alert: LatticeReplicaLags
        expr: |
          (
            label_replace(max by (job, peer) (lattice_replication_lag_entries) > 10000, "member", "$1", "peer", "(.*)")
              unless on (job, member) max by (job, member) (lattice_peer_responds) == 0
          ) * on (job) group_left (cluster_name) lattice:cluster
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.cluster_name }} is {{ $value }} log entries behind"
          description: >-
            The node runs, but is too slow or is still catching up. If the lag does not fall, check its disks and its
            connection to the leader. If one more node fails, the cluster may lose its majority.
          runbook_url: docs/troubleshooting.md#latticereplicalags

      - alert: LatticeNodeSick
        expr: |
          (avg_over_time(lattice_node_sick{cause!="damaged"}[5m]) > 0.2)
            * on (job, instance) group_left (cluster_name, member) lattice:node
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.cluster_name }} performs much worse than its peers ({{ $labels.cause }})"
          description: >-
            The node gives up leadership, and forwards its clients' requests to a healthy node where that helps
            (lattice_node_sick_groups). If another node fails, all writes depend on this one. Run `lattice status` to
            see the measurements and what to check.
          runbook_url: docs/troubleshooting.md#latticenodesick

      - alert: LatticeSyncSlow
        expr: |
          (
            histogram_quantile(0.99, sum by (job, instance, le) (rate(lattice_wal_fsync_duration_seconds_bucket[5m]))) > 0.5
          ) * on (job, instance) group_left (cluster_name, member) lattice:node
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "1% of the Raft log's fsyncs on node {{ $labels.member }} of {{ $labels.cluster_name }} take more than {{ $value | humanizeDuration }}"
          description: >-
            The volume of paths.wal_dir is too slow or too busy, and every write waits for an fsync on a majority of the
            voters. Move other load off that volume, or give the Raft log an SSD of its own.
          runbook_url: docs/troubleshooting.md#latticesyncslow

      - alert: LatticeStoreDamaged
        expr: |
          (max by (job, member) (lattice_damaged_stores) > 0)
            * on (job) group_left (cluster_name) lattice:cluster
        labels:
          severity: critical
        annotations:
          summary: "A file in the store of node {{ $labels.member }} of {{ $labels.cluster_name }} is damaged"
          description: >-
            The member has stopped leading and serving, and the other members keep taking writes. It normally repairs
            itself, which ends this alert. Run `lattice status` to see the file and how the repair is going, and check
            the disk and the kernel log.
          runbook_url: docs/troubleshooting.md#latticestoredamaged

      - alert: LatticeDiskFailing
        expr: |
          (max by (job, member) (lattice_stores_damaged_again) > 0)
            * on (job) group_left (cluster_name) lattice:cluster
        labels:
          severity: critical
        annotations:
          summary: "The store of node {{ $labels.member }} of {{ $labels.cluster_name }} is damaged again within a day of its repair"
          description: >-
            The disk is probably failing. The member does not repair itself a second time, and may exit. Replace its
            disk (docs/replace-a-disk.md).
          runbook_url: docs/troubleshooting.md#latticediskfailing

      - alert: LatticeMemberCorrupt
        expr: |
          (max by (job, tenant) (lattice_alarms{alarm="CORRUPT"}) > 0)
            * on (job) group_left (cluster_name) lattice:cluster
        labels:
          severity: critical
        annotations:
          summary: "A member's data for tenant {{ $labels.tenant }} of {{ $labels.cluster_name }} differs from that of the majority"
          description: >-
            The tenant's writes fail. Run `etcdctl alarm list` to find the member. Replace its data first, and then run
            `etcdctl alarm disarm`.
          runbook_url: docs/troubleshooting.md#latticemembercorrupt

      - alert: LatticeNoSpace
        expr: |
          (max by (job, tenant) (lattice_alarms{alarm="NOSPACE"}) > 0)
            * on (job) group_left (cluster_name) lattice:cluster
        labels:
          severity: critical
        annotations:
          summary: "Tenant {{ $labels.tenant }} of {{ $labels.cluster_name }} has exceeded its storage quota"
          description: >-
            The tenant's writes fail. Delete keys, compact and defragment, or raise its quota. Then run
            `etcdctl alarm disarm` with the tenant's certificate.
          runbook_url: docs/troubleshooting.md#latticenospace

      # Every node reports a backup from its own replica. A node that serves no linearizable reads may have an outdated
      # one, so the next three rules ignore it.
      - alert: LatticeBackupLags
        expr: |
          max by (job, tenant) (
            lattice_backup_lag_seconds > lattice_backup_interval_seconds + 60
              and lattice_backup_base_timestamp_seconds > 0
              unless on (job, instance) max_over_time(lattice_lin_bound_can_linearize[1m]) == 0
          ) * on (job) group_left (cluster_name) lattice:cluster
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The backup of tenant {{ $labels.tenant }} of {{ $labels.cluster_name }} is {{ $value | humanizeDuration }} behind"
          description: >-
            If the cluster were lost now, the changes of that period would be lost too. Run `lattice backup status` to
            see the last failure.
          runbook_url: docs/troubleshooting.md#latticebackuplags

      - alert: LatticeBackupFailing
        expr: |
          max by (job, tenant) (
            lattice_backup_failing == 1
              unless on (job, instance) max_over_time(lattice_lin_bound_can_linearize[1m]) == 0
          ) * on (job) group_left (cluster_name) lattice:cluster
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Attempts to back up tenant {{ $labels.tenant }} of {{ $labels.cluster_name }} fail"
          description: >-
            The leader cannot write recent changes (a segment) or a full copy (a base) to the backup's location. Run
            `lattice backup status` to see the error.
          runbook_url: docs/troubleshooting.md#latticebackupfailing

      - alert: LatticeBackupNotConfigured
        expr: |
          (
            count by (job, instance) (lattice_kv_revision unless on (job, instance, tenant) lattice_backup_arriving)
              unless on (job, instance) lattice_backup_interval_seconds
              and on (job) lattice_backup_interval_seconds
          ) * on (job, instance) group_left (cluster_name, member) lattice:node
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.cluster_name }} has no backup location (backup.to)"
          description: >-
            The other nodes have one. This node's tenants are not backed up while it leads their group. Give it the same
            configuration sections `backup` and `encryption` as the others, and restart it.
          runbook_url: docs/troubleshooting.md#latticebackupnotconfigured

      # The hour is for a first base. Raise it if your bases take longer.
      - alert: LatticeBackupNotRestorable
        expr: |
          min by (job, tenant) (
            lattice_backup_restorable == 0
              unless on (job, instance) max_over_time(lattice_lin_bound_can_linearize[1m]) == 0
          ) * on (job) group_left (cluster_name) lattice:cluster
        for: 1h
        labels:
          severity: critical
        annotations:
          summary: "The newest revisions of tenant {{ $labels.tenant }} of {{ $labels.cluster_name }} cannot be restored"
          description: >-
            The backup has had no usable base (full copy) for an hour. Save a snapshot now. Then run
            `lattice backup status` to see whether the backup fails, or waits for the upgrade of a member.
          runbook_url: docs/troubleshooting.md#latticebackupnotrestorable

      - alert: LatticeBackupGap
        expr: |
          (time() - max by (job, tenant) (lattice_backup_gap_timestamp_seconds > 0) < 3600)
            * on (job) group_left (cluster_name) lattice:cluster
        labels:
          severity: warning
        annotations:
          summary: "The backup of tenant {{ $labels.tenant }} of {{ $labels.cluster_name }} has a gap"
          description: >-
            Compacted history was discarded {{ $value | humanizeDuration }} ago, before it was backed up. The revisions
            from there to the next base (full copy) cannot be restored. Run `lattice backup status` to see why the
            backup fell behind.
          runbook_url: docs/troubleshooting.md#latticebackupgap

      # Only the member that `lattice backup follow` calls sees the progress. If you run it with --once from a timer, raise
      # the limit above that timer's interval.
      - alert: LatticeStandbyStalled
        expr: |
          (time() - max by (job, tenant) (lattice_backup_arriving_progress_timestamp_seconds) > 300)
            * on (job) group_left (cluster_name) lattice:cluster
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The standby or restore of tenant {{ $labels.tenant }} of {{ $labels.cluster_name }} has stopped"
          description: >-
            For {{ $value | humanizeDuration }}, it has neither imported anything nor been confirmed as up to date.
            Promoting it now would lose the changes of that period. Fix the error that `lattice backup follow` or
            `lattice backup restore` printed, and run the command again.
          runbook_url: docs/troubleshooting.md#latticestandbystalled

      - alert: LatticeAdoptionFailing
        expr: |
          (min by (job, tenant) (lattice_adoption_failing) == 1)
            * on (job) group_left (cluster_name) lattice:cluster
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Tenant {{ $labels.tenant }} of {{ $labels.cluster_name }} may be out of sync with the etcd that it replicates from"
          description: >-
            Replication from etcd has stopped or lags, the hashes of the data differ, or etcd has an alarm. The tenant's
            backup may lack etcd's changes. Run `lattice adopt status --tenant NAME` to see the cause.
          runbook_url: docs/troubleshooting.md#latticeadoptionfailing

      - alert: LatticeTenantThrottled
        expr: |
          (sum by (job, tenant) (rate(lattice_quota_throttled_total[5m])) > 0)
            * on (job) group_left (cluster_name) lattice:cluster
        for: 15m
        labels:
          severity: info
        annotations:
          summary: "Tenant {{ $labels.tenant }} of {{ $labels.cluster_name }} exceeds its rate quota"
          description: >-
            {{ $value }} requests per second are refused with RESOURCE_EXHAUSTED. Run `lattice top --tenant NAME` to
            find the client, and reduce its load or raise the quota.
          runbook_url: docs/troubleshooting.md#latticetenantthrottled

      - alert: LatticeStaleRouting
        expr: |
          (sum by (job) (rate(lattice_dirty_epoch_total[5m])) > 1)
            * on (job) group_left (cluster_name) lattice:cluster
        for: 10m
        labels:
          severity: info
        annotations:
          summary: "Clients of {{ $labels.cluster_name }} send an outdated routing epoch"
          description: >-
            {{ $value }} requests per second are refused with FAILED_PRECONDITION. The epoch rises when a tenant moves.
            Make the clients send the current one in the metadata lattice-routing-epoch, or none.
            `lattice tenant show NAME` prints it.
          runbook_url: docs/troubleshooting.md#latticestalerouting

      - alert: LatticeFileDescriptorsLow
        expr: |
          (process_open_fds / process_max_fds > 0.8 and lattice_drain_state == 0)
            * on (job, instance) group_left (cluster_name, member) lattice:node
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.cluster_name }} has nearly used up its file descriptors"
          description: >-
            Look for a client that leaks connections. Otherwise raise the limit on open files (LimitNOFILE in systemd)
            or lower listeners.grpc.max_connections, and restart the node.
          runbook_url: docs/troubleshooting.md#latticefiledescriptorslow

      # The 21 days are the default of telemetry.certificate_warning_days. Lower both for short-lived certificates.
      - alert: LatticeCertificateExpires
        expr: |
          (lattice_certificate_expiry_timestamp_seconds - time() < 21 * 86400)
            * on (job, instance) group_left (cluster_name, member) lattice:node
        labels:
          severity: warning
        annotations:
          summary: "A {{ $labels.kind }} certificate on node {{ $labels.member }} of {{ $labels.cluster_name }} expires in {{ $value | humanizeDuration }}"
          description: >-
            New connections will fail from then on. Run `lattice status` to see which certificate it is, and replace it.
          runbook_url: docs/troubleshooting.md#latticecertificateexpires

      - alert: LatticeDiskSpaceLow
        expr: |
          (lattice_disk_free_bytes < clamp_min(0.1 * lattice_disk_size_bytes, 16 * 1024 * 1024))
            * on (job, instance) group_left (cluster_name, member) lattice:node
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The disk of paths.{{ $labels.directory }} on node {{ $labels.member }} of {{ $labels.cluster_name }} is nearly full"
          description: >-
            A node stops when its disk is full. Enlarge the disk, remove other files from it, or free space in the store
            (docs/free-space.md).
          runbook_url: docs/troubleshooting.md#latticediskspacelow
