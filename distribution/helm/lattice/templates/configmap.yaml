{{- $name := include "lattice.name" . -}}
{{- $members := include "lattice.members" . -}}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "lattice.metadata" (dict "root" .) | nindent 2 }}
data:
  # The hook of the next upgrade reads this before the upgrade changes it.
  replicas: {{ .Values.replicas | quote }}
  members: {{ quote $members }}
  lattice.toml: |
    {{- include "lattice.settings" . | nindent 4 }}
    {{- if not (include "lattice.hasControlPlane" .) }}
    cluster.peers = [
    {{- range $i := until (int $members) }}
      "{{ $name }}-{{ $i }}={{ $name }}-{{ $i }}.{{ include "lattice.domain" $ }}:2380",
    {{- end }}
    ]
    {{- end }}
