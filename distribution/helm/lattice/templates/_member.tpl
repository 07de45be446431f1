{{/* What a member's container and those that restore or recover its volume have in common. */}}
{{- define "lattice.member" -}}
{{ include "lattice.container" . }}
{{- $extra := include "lattice.expand" (list . .Values.extraEnvVars) | fromYamlArray }}
{{- $replaced := list }}
{{- range $extra }}
{{- $replaced = append $replaced .name }}
{{- end }}
env:
  {{- range include "lattice.variables" . | fromYamlArray }}
  {{- if not (has .name $replaced) }}
  - {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- range $extra }}
  - {{ toJson . }}
  {{- end }}
{{- if or .Values.extraEnvVarsCM .Values.extraEnvVarsSecret }}
envFrom:
  {{- with .Values.extraEnvVarsCM }}
  - configMapRef: {name: {{ tpl . $ | quote }}}
  {{- end }}
  {{- with .Values.extraEnvVarsSecret }}
  - secretRef: {name: {{ tpl . $ | quote }}}
  {{- end }}
{{- end }}
resources: {{ toJson .Values.resources }}
volumeMounts:
  - {name: data, mountPath: /var/lib/lattice}
  - {name: config, mountPath: /etc/lattice, readOnly: true}
  - {name: work, mountPath: /var/tmp}
  {{- if include "lattice.secret" . }}
  - {name: tls, mountPath: /etc/lattice-tls, readOnly: true}
  {{- end }}
  {{- if .Values.backupSecretName }}
  - {name: backup, mountPath: /etc/lattice-backup, readOnly: true}
  {{- end }}
  {{- if .Values.backupClaimName }}
  - {name: backup-folder, mountPath: /mnt/backup}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- include "lattice.expand" (list $ .) | nindent 2 }}
  {{- end }}
{{- end -}}

{{/* The variables of the member, and of the commands that `kubectl exec` runs beside it. */}}
{{- define "lattice.variables" -}}
- name: LATTICE_CLUSTER_NODE_ID
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- name: LATTICE_JAVA_OPTS
  value: {{ print (include "lattice.dnsOptions" .) " " .Values.javaOptions | trim | quote }}
{{- if and (hasKey .Values "heldLevel") (ge (int .Values.heldLevel) 0) }}
- {name: LATTICE_UPGRADE_HELD_LEVEL, value: {{ quote .Values.heldLevel }}}
{{- end }}
- {name: TMPDIR, value: /var/tmp}
{{- /* `lattice recover` prints its steps for this release. */}}
- {name: CHART_RELEASE, value: {{ quote .Release.Name }}}
- {name: CHART_NAMESPACE, value: {{ quote .Release.Namespace }}}
{{- if not .Chart.IsRoot }}
- {name: CHART_SCOPE, value: {{ print .Chart.Name "." | quote }}}
{{- end }}
- name: ETCDCTL_ENDPOINTS
  value: {{ include "lattice.scheme" . }}://$(LATTICE_CLUSTER_NODE_ID).{{ include "lattice.domain" . }}:2379
{{- include "lattice.certificateVariables" . }}
{{- include "lattice.login" (list . false) }}
{{- end -}}

{{/* The arguments of the container that recovers from one pod's volume. */}}
{{- define "lattice.recover" -}}
{{- $recover := .Values.recover -}}
{{- $name := include "lattice.name" . -}}
{{- if not (regexMatch (printf "^%s-[0-%d]/[0-9a-f]{16}$" $name (sub (include "lattice.members" .) 1)) $recover.from) -}}
{{- fail (printf "invalid value %q for recover.from: expected POD/CLUSTER_ID, where POD is a member's pod. To get the value, run `kubectl exec %s-0 -- lattice recover --config /etc/lattice/lattice.toml`." $recover.from $name) -}}
{{- else if include "lattice.hasControlPlane" . -}}
{{- fail "recover.from cannot be used with a control plane (config.control_plane.mode=clustor). The chart can recover only a standalone cluster." -}}
{{- end -}}
- force
- --from={{ $recover.from }}
- --config=/etc/lattice/lattice.toml
- --bump-revision={{ dig "bumpRevision" 1000000000 $recover | int64 }}
{{- if $recover.allowCorrupt }}
- --allow-corrupt
{{- end }}
{{- end -}}

{{/* The arguments of the container that restores. */}}
{{- define "lattice.restore" -}}
{{- $restore := .Values.restore -}}
{{- if not (or $restore.from .Values.backupClaimName ((.Values.config).backup).to) -}}
{{- fail "restore.enabled is true, but no backup location is set. Set restore.from, config.backup.to or backupClaimName." -}}
{{- else if include "lattice.hasControlPlane" . -}}
{{- fail "restore.enabled cannot be used with a control plane (config.control_plane.mode=clustor). The chart can restore only a standalone cluster." -}}
{{- end -}}
- backup
- restore
- --if-cluster-lost
- --config=/etc/lattice/lattice.toml
- --data-dir=/var/lib/lattice/data
{{- with $restore.from }}
- {{ print "--from=" . | quote }}
{{- end }}
{{- with $restore.at }}
- {{ print "--at=" . | quote }}
{{- end }}
- --bump-revision={{ dig "bumpRevision" 1000000000 $restore | int64 }}
{{- range $restore.extraArgs }}
- {{ quote . }}
{{- end }}
{{- end -}}
