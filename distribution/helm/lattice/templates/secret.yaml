{{- $auth := .Values.auth | default dict }}
{{- if and (or $auth.rootPassword $auth.existingSecret) (not $auth.enabled) }}
{{- fail "auth: found a password while auth.enabled is false, which would leave the cluster open; allowed both or neither" }}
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
