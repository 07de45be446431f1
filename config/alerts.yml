# Alert rules for Prometheus. Load them with `rule_files`, and check changes with `promtool check rules`.
#
# Each alert is about one node (label instance) or one tenant, unless its expression aggregates them.
# runbook_url is relative to the installation directory. Prefix it with the address at which you publish the manual.
groups:
  - name: lattice
    rules:
      - alert: LatticeCannotLinearize
        expr: lattice_lin_bound_can_linearize < 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot serve linearizable reads"
          description: >-
            Clients receive UNAVAILABLE. Check that there is a leader (lattice_leader_elected) and that the cached
            manifest is fresh (lattice_cp_cache_state).
          runbook_url: docs/troubleshooting.md#latticecannotlinearize

      - alert: LatticeControlPlaneCacheNotFresh
        expr: lattice_cp_cache_state != 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has not heard from the control plane"
          description: >-
            The manifest is in state {{ $value }} (1: Cached, 2: Stale, 3: Expired). From state 2 on, linearizable reads
            are refused. In state 3, lease grants and administration are refused too.
          runbook_url: docs/troubleshooting.md#latticecontrolplanecachenotfresh

      - alert: LatticeManifestRefused
        expr: lattice_cp_manifest_refused == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} refuses the control plane's manifest"
          description: >-
            The previous manifest stays in effect, but it ages until linearizable reads are refused. The log and
            `lattice cp show` report what is wrong.
          runbook_url: docs/troubleshooting.md#latticemanifestrefused

      - alert: LatticeErrorRateHigh
        expr: |
          sum by (instance) (rate(lattice_adapter_etcd_errors_total{code!="CANCELLED"}[5m]))
            > 0.01 * sum by (instance) (rate(lattice_adapter_etcd_requests_total[5m]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "More than 1% of the requests to {{ $labels.instance }} fail"
          description: "lattice_adapter_etcd_errors_total shows the operation and the status code."
          runbook_url: docs/troubleshooting.md#latticeerrorratehigh

      - alert: LatticeRevisionStalled
        expr: |
          sum by (job) (changes(lattice_kv_revision[10m])) == 0
            and sum by (job) (rate(lattice_adapter_etcd_requests_total{operation="put"}[10m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "No revision is changing although the cluster receives puts"
          description: >-
            The puts are refused or are not being applied. lattice_adapter_etcd_errors_total shows their status codes.
          runbook_url: docs/troubleshooting.md#latticerevisionstalled

      - alert: LatticeNoLeader
        expr: lattice_leader_elected == 0
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} knows no leader"
          description: >-
            Writes and linearizable reads wait and time out. A majority of the voters must be running and must reach
            each other on their Raft ports.
          runbook_url: docs/troubleshooting.md#latticenoleader

      - alert: LatticeLeaderChangesOften
        expr: increase(lattice_group_leader_changes_total[15m]) > 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has seen more than three leader changes of {{ $labels.group }} in 15 minutes"
          description: >-
            Check for slow disks (lattice_wal_fsync_duration_seconds), long pauses (jvm_gc_collection_seconds) and
            packet loss.
          runbook_url: docs/troubleshooting.md#latticeleaderchangesoften

      - alert: LatticeNodeDown
        # The second part leaves out the members of a real etcd, which have the same metric.
        expr: etcd_network_active_peers == 0 and on (instance) lattice_leader_elected
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} gets no response from the member {{ $labels.Remote }}"
          description: "That node is down or cut off. One more failure may cost the majority."
          runbook_url: docs/troubleshooting.md#latticenodedown

      - alert: LatticeReplicaLags
        expr: lattice_replication_lag_entries > 10000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} is {{ $value }} log entries behind"
          description: "The node is down, cut off or too slow. One more failure may cost the majority."
          runbook_url: docs/troubleshooting.md#latticereplicalags

      - alert: LatticeNodeSick
        expr: avg_over_time(lattice_node_sick{cause!="damaged"}[5m]) > 0.2
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is much worse than its peers ({{ $labels.cause }})"
          description: >-
            The node gives up leadership and relays its clients where that helps (lattice_node_sick_groups). If another
            node fails, all writes depend on this one. `lattice status` shows the measurements.
          runbook_url: docs/troubleshooting.md#latticenodesick

      - alert: LatticeSyncSlow
        expr: |
          histogram_quantile(0.99, sum by (instance, le) (rate(lattice_wal_fsync_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "1% of the Raft log's fsyncs on {{ $labels.instance }} take more than {{ $value }} s"
          description: >-
            Every write waits for an fsync on a majority of the voters. The volume of paths.wal_dir is too slow or too
            busy.
          runbook_url: docs/troubleshooting.md#latticesyncslow

      - alert: LatticeStoreDamaged
        expr: max by (job, member) (lattice_damaged_stores) > 0
        labels:
          severity: critical
        annotations:
          summary: "A file in the store of {{ $labels.member }} is damaged"
          description: >-
            The member has stopped leading and serving, and the other members keep taking writes. It normally repairs
            itself, which ends this alert. `lattice status` names the file, and shows the progress or why there is none.
          runbook_url: docs/troubleshooting.md#latticestoredamaged

      - alert: LatticeDiskFailing
        expr: max by (job, member) (lattice_stores_damaged_again) > 0
        labels:
          severity: critical
        annotations:
          summary: "The store of {{ $labels.member }} is damaged again within a day of its repair"
          description: >-
            The member does not repair itself again, and may exit. Replace its disk (docs/replace-a-disk.md).
          runbook_url: docs/troubleshooting.md#latticediskfailing

      - alert: LatticeMemberCorrupt
        expr: max by (job, tenant) (lattice_alarms{alarm="CORRUPT"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "A member's data for tenant {{ $labels.tenant }} differs from that of the majority"
          description: >-
            The tenant's writes fail. `etcdctl alarm list` names the member. Replace its data first, and then run
            `etcdctl alarm disarm`.
          runbook_url: docs/troubleshooting.md#latticemembercorrupt

      - alert: LatticeNoSpace
        expr: max by (job, tenant) (lattice_alarms{alarm="NOSPACE"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "Tenant {{ $labels.tenant }} has exceeded its storage quota"
          description: >-
            The tenant's writes fail. Delete keys, compact and defragment, and then run `etcdctl alarm disarm`.
          runbook_url: docs/troubleshooting.md#latticenospace

      # Every node reports a backup from its own replica. A node that serves no linearizable reads may have an outdated
      # one, so the next three rules ignore it.
      - alert: LatticeBackupLags
        expr: |
          max by (job, tenant) (
            lattice_backup_lag_seconds > lattice_backup_interval_seconds + 60
              and lattice_backup_base_timestamp_seconds > 0
              unless on (job, instance) max_over_time(lattice_lin_bound_can_linearize[1m]) == 0
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The backup of tenant {{ $labels.tenant }} is {{ $value | humanizeDuration }} behind"
          description: >-
            Losing the cluster now would lose the changes of that time. `lattice backup status` shows the last failure.
          runbook_url: docs/troubleshooting.md#latticebackuplags

      - alert: LatticeBackupFailing
        expr: |
          max by (job, tenant) (
            lattice_backup_failing == 1
              unless on (job, instance) max_over_time(lattice_lin_bound_can_linearize[1m]) == 0
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Attempts to back up tenant {{ $labels.tenant }} fail"
          description: "The leader cannot write a segment or a base. `lattice backup status` shows the reason."
          runbook_url: docs/troubleshooting.md#latticebackupfailing

      - alert: LatticeBackupNotConfigured
        expr: |
          count by (job, instance) (lattice_kv_revision unless on (job, instance, tenant) lattice_backup_arriving)
            unless on (job, instance) lattice_backup_interval_seconds
            and on (job) lattice_backup_interval_seconds
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} has no backup.to"
          description: "Other nodes have one. This node's tenants are not backed up while it leads their group."
          runbook_url: docs/troubleshooting.md#latticebackupnotconfigured

      # The hour is for a first base. Raise it if your bases take longer.
      - alert: LatticeBackupNotRestorable
        expr: |
          min by (job, tenant) (
            lattice_backup_restorable == 0
              unless on (job, instance) max_over_time(lattice_lin_bound_can_linearize[1m]) == 0
          )
        for: 1h
        labels:
          severity: critical
        annotations:
          summary: "The newest revisions of tenant {{ $labels.tenant }} cannot be restored"
          description: >-
            The backup has had no usable base for an hour. `lattice backup status` shows whether it fails, or waits for
            the upgrade of a member.
          runbook_url: docs/troubleshooting.md#latticebackupnotrestorable

      - alert: LatticeBackupGap
        expr: |
          time() - max by (job, tenant) (lattice_backup_gap_timestamp_seconds > 0) < 3600
        labels:
          severity: warning
        annotations:
          summary: "The backup of tenant {{ $labels.tenant }} has a gap"
          description: >-
            Compacted history was dropped {{ $value | humanizeDuration }} ago, before it was backed up. The revisions
            from there to the next base cannot be restored.
          runbook_url: docs/troubleshooting.md#latticebackupgap

      # Only the member that `lattice backup follow` calls sees the progress. If you run it with --once from a timer, raise
      # the limit above that timer's interval.
      - alert: LatticeStandbyStalled
        expr: |
          time() - max by (job, tenant) (lattice_backup_arriving_progress_timestamp_seconds) > 300
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The standby or restore of tenant {{ $labels.tenant }} has stopped"
          description: >-
            For {{ $value | humanizeDuration }}, it has neither imported anything nor been found up to date. Promoting
            it now would lose the changes of that time.
          runbook_url: docs/troubleshooting.md#latticestandbystalled

      - alert: LatticeAdoptionFailing
        expr: min by (job, tenant) (lattice_adoption_failing) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Tenant {{ $labels.tenant }} is not known to equal the etcd that it follows"
          description: >-
            Following has stopped or lags, the hashes differ, or etcd has an alarm. The tenant's backup may lack etcd's
            changes.
          runbook_url: docs/troubleshooting.md#latticeadoptionfailing

      - alert: LatticeTenantThrottled
        expr: sum by (job, tenant) (rate(lattice_quota_throttled_total[5m])) > 0
        for: 15m
        labels:
          severity: info
        annotations:
          summary: "Tenant {{ $labels.tenant }} exceeds its rate quota"
          description: "{{ $value }} requests per second are refused with RESOURCE_EXHAUSTED."
          runbook_url: docs/troubleshooting.md#latticetenantthrottled

      - alert: LatticeStaleRouting
        expr: sum by (job) (rate(lattice_dirty_epoch_total[5m])) > 1
        for: 10m
        labels:
          severity: info
        annotations:
          summary: "Clients send an outdated routing epoch"
          description: >-
            {{ $value }} requests per second are refused with FAILED_PRECONDITION. Clients must use the tenant's current
            routing epoch.
          runbook_url: docs/troubleshooting.md#latticestalerouting

      - alert: LatticeFileDescriptorsLow
        expr: process_open_fds / process_max_fds > 0.8 and lattice_drain_state == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has nearly used up its file descriptors"
          description: "Raise LimitNOFILE, or lower listeners.grpc.max_connections."
          runbook_url: docs/troubleshooting.md#latticefiledescriptorslow

      # The 21 days are the default of telemetry.certificate_warning_days. Lower both for short-lived certificates.
      - alert: LatticeCertificateExpires
        expr: lattice_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        labels:
          severity: warning
        annotations:
          summary: "A {{ $labels.kind }} certificate at {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "New connections will fail from then on. `lattice status` names the certificate."
          runbook_url: docs/troubleshooting.md#latticecertificateexpires

      - alert: LatticeDiskSpaceLow
        expr: lattice_disk_free_bytes < clamp_min(0.1 * lattice_disk_size_bytes, 16 * 1024 * 1024)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The disk of paths.{{ $labels.directory }} on {{ $labels.instance }} is nearly full"
          description: "A node stops when its disk is full."
          runbook_url: docs/troubleshooting.md#latticediskspacelow
