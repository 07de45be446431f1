{{- if .Values.prometheusRule.enabled }}
{{- /* In a checkout, alerts.yml is a link to config/alerts.yml. */}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "lattice.metadata" (dict "root" . "labels" .Values.prometheusRule.labels) | nindent 2 }}
spec:
  {{- .Files.Get "alerts.yml" | required "the chart lacks its file alerts.yml" | nindent 2 }}
{{- end }}
