{{- $policy := .Values.networkPolicy | default (dict) }}
{{- /* Without TLS, anything that reaches the Raft port could bypass the login. */}}
{{- if or $policy.enabled (and (.Values.auth).enabled (not (include "lattice.secret" .))) }}
{{- $members := include "lattice.selector" . | fromYaml }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "lattice.metadata" (dict "root" .) | nindent 2 }}
spec:
  podSelector: {matchLabels: {{ toJson $members }}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2380}]
      from:
        - podSelector: {matchLabels: {{ toJson $members }}}
    - ports: [{port: 2379}]
      {{- if or $policy.enabled $policy.clientsFrom }}
      from:
        # The members, the Jobs and the test.
        - podSelector: {matchLabels: {{ omit $members "app.kubernetes.io/component" | toJson }}}
        {{- range $policy.clientsFrom | default (list (dict "podSelector" dict)) }}
        - {{ toJson . }}
        {{- end }}
      {{- end }}
    - ports: [{port: 9090}]
      {{- with $policy.metricsFrom }}
      from: {{ toJson . }}
      {{- end }}
    {{- range $policy.extraIngress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
