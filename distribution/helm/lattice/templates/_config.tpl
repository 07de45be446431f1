{{/* Nested values as dotted TOML keys. Takes (list PREFIX VALUES). Helm's toToml would write 1 as 1.0. */}}
{{- define "lattice.keys" -}}
{{- $prefix := first . -}}
{{- range $key, $value := last . }}
{{- $name := print $prefix (ternary $key (quote $key) (regexMatch "^[A-Za-z0-9_-]+$" $key)) }}
{{- if and (eq $prefix "tenants.tenant.") (kindIs "map" $value) (not (include "lattice.keys" (list "" $value))) }}
{{ $name }} = {}
{{- else if kindIs "map" $value }}
{{- include "lattice.keys" (list (print $name ".") $value) }}
{{- else if not (kindIs "invalid" $value) }}
{{ $name }} = {{ toJson $value }}
{{- end }}
{{- end }}
{{- end -}}

{{/* Refuses the keys that the chart sets itself. Takes (list SECTION VALUES KEY...). The schema could not say why. */}}
{{- define "lattice.refuseKeys" -}}
{{- $section := first . -}}
{{- $values := index . 1 | default (dict) -}}
{{- range $key := rest (rest .) }}
{{- if hasKey $values $key }}
{{- fail (printf "config.%s.%s cannot be set, because the chart manages this key. Remove it from your values." $section $key) }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The configuration without the peers. A change of it restarts the members. */}}
{{- define "lattice.settings" -}}
cluster.name = {{ include "lattice.name" . | quote }}
cluster.initial_state = "managed"
cluster.raft_bind = "0.0.0.0:2380"
paths.data_dir = "/var/lib/lattice/data"
paths.wal_dir = "/var/lib/lattice/wal"
telemetry.metrics_bind = "0.0.0.0:9090"
{{- if include "lattice.secret" . }}
listeners.grpc.tls_chain_path = "/etc/lattice-tls/tls.crt"
listeners.grpc.tls_key_path = "/etc/lattice-tls/tls.key"
listeners.grpc.client_ca_path = "/etc/lattice-tls/ca.crt"
{{- else }}
listeners.grpc.insecure = true
{{- end }}
{{- if and .Values.backupClaimName (not ((.Values.config).backup).to) }}
backup.to = "/mnt/backup/{{ include "lattice.name" . }}"
{{- end }}
{{- $to := ((.Values.config).backup).to | default "/mnt/backup" | toString }}
{{- if or (hasPrefix "/var/tmp" $to) (and .Values.backupClaimName (not (regexMatch "^(s3://|/mnt/backup(/|$))" $to))) }}
{{- fail (printf "invalid value %q for config.backup.to: expected s3://BUCKET/PREFIX, or a directory under /mnt/backup, where the chart mounts the volume claim that backupClaimName names" $to) }}
{{- end }}
{{- include "lattice.refuseKeys" (list "cluster" ((.Values.config).cluster) "name" "node_id" "peers" "initial_state" "raft_bind" "raft_address") }}
{{- include "lattice.refuseKeys" (list "listeners.grpc" (((.Values.config).listeners).grpc) "bind" "insecure" "tls_chain_path" "tls_key_path" "client_ca_path") }}
{{- include "lattice.refuseKeys" (list "telemetry" ((.Values.config).telemetry) "enabled" "own_port" "metrics_bind") }}
{{- include "lattice.keys" (list "" .Values.config) }}
{{- end -}}

{{/* Is not empty if a control plane's manifest names the members, so that the chart must not. */}}
{{- define "lattice.hasControlPlane" -}}
{{ if eq (toString ((.Values.config).control_plane).mode) "clustor" }}true{{ end }}
{{- end -}}
