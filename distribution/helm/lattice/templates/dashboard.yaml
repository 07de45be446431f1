{{- if (.Values.grafanaDashboard).enabled }}
{{- /* In a checkout, grafana-board.json is a link to config/grafana-board.json. */}}
{{- $labels := .Values.grafanaDashboard.labels | default (dict "grafana_dashboard" "1") }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "lattice.metadata" (dict "root" . "suffix" "-dashboard" "labels" $labels) | nindent 2 }}
data:
  lattice.json: |
    {{- .Files.Get "grafana-board.json" | required "the chart lacks its file grafana-board.json" | trim | nindent 4 }}
{{- end }}
