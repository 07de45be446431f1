{{- if (.Values.serviceAccount).create }}
{{- if .Values.serviceAccountName }}
{{- fail "found serviceAccountName and serviceAccount.create; allowed one of them" }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "lattice.metadata" (dict "root" . "annotations" .Values.serviceAccount.annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
