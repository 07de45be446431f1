{{/* Where root's password is, as a secretKeyRef in JSON. */}}
{{- define "lattice.password" -}}
{{- $auth := .Values.auth -}}
{{- if not (or $auth.rootPassword $auth.existingSecret) -}}
{{- fail "auth.enabled is true, but the user root has no password. Set auth.rootPassword or auth.existingSecret." -}}
{{- else if and $auth.rootPassword $auth.existingSecret -}}
{{- fail "auth.rootPassword and auth.existingSecret cannot be used together. Remove one of them." -}}
{{- else if $auth.existingSecret -}}
{{ dict "name" $auth.existingSecret "key" ($auth.existingSecretPasswordKey | default "password") | toJson }}
{{- else -}}
{{ dict "name" (print (include "lattice.name" .) "-root") "key" "password" | toJson }}
{{- end -}}
{{- end -}}

{{/* The variables with which a command logs in. Takes (list $ OPTIONAL), which says whether a Secret may be missing. */}}
{{- define "lattice.login" -}}
{{- $ := first . -}}
{{- $optional := last . -}}
{{- if ($.Values.auth).enabled }}
- name: ETCDCTL_PASSWORD
  valueFrom: {secretKeyRef: {{ set (include "lattice.password" $ | fromJson) "optional" $optional | toJson }}}
{{- /* Without the Secret, the reference stays as it is. Authentication is still off then, and any password will do. */}}
- {name: ETCDCTL_USER, value: "root{{ if $optional }}:$(ETCDCTL_PASSWORD){{ end }}"}
{{- end }}
{{- end -}}

{{/* The variables with the members' certificate. */}}
{{- define "lattice.certificateVariables" -}}
{{- if include "lattice.secret" . }}
- {name: ETCDCTL_CACERT, value: /etc/lattice-tls/ca.crt}
- {name: ETCDCTL_CERT, value: /etc/lattice-tls/tls.crt}
- {name: ETCDCTL_KEY, value: /etc/lattice-tls/tls.key}
{{- end }}
{{- end -}}

{{/* The login of the Jobs and the test. It takes the same list as lattice.login. */}}
{{- define "lattice.jobLogin" -}}
{{- $optional := last . -}}
{{- with (first .).Values.resize.loginSecretName }}
- name: ETCDCTL_USER
  valueFrom: {secretKeyRef: {name: {{ quote . }}, key: username, optional: {{ $optional }}}}
- name: ETCDCTL_PASSWORD
  valueFrom: {secretKeyRef: {name: {{ quote . }}, key: password, optional: {{ $optional }}}}
{{- else }}
{{- include "lattice.login" . }}
{{- end }}
{{- end -}}
