{{- if (.Values.serviceAccount).create }}
{{- if .Values.serviceAccountName }}
{{- fail "serviceAccountName and serviceAccount.create cannot be used together. Either name an existing service account, or let the chart create one." }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "lattice.metadata" (dict "root" . "annotations" .Values.serviceAccount.annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
