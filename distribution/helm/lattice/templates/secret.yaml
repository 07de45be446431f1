{{- $auth := .Values.auth | default dict }}
{{- if and (or $auth.rootPassword $auth.existingSecret) (not $auth.enabled) }}
{{- fail "auth.rootPassword or auth.existingSecret is set, but auth.enabled is false, so the chart would not turn on authentication. Set auth.enabled=true, or remove the password." }}
{{- end }}
{{- with $auth.rootPassword }}
apiVersion: v1
kind: Secret
metadata: {{- include "lattice.metadata" (dict "root" $ "suffix" "-root") | nindent 2 }}
type: kubernetes.io/basic-auth
data:
  username: {{ b64enc "root" | quote }}
  password: {{ b64enc . | quote }}
{{- end }}
