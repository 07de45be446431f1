{{- /* `helm test` checks that each member serves a linearizable read. */ -}}
{{- define "lattice.test" -}}
{{ include "lattice.pod" . }}
{{- /* kubectl applies the test together with the members, so it has to wait for them. */}}
restartPolicy: {{ if include "lattice.byHelm" . }}Never{{ else }}OnFailure{{ end }}
containers:
  - name: test
    {{- include "lattice.container" . | nindent 4 }}
    command: [etcdctl, endpoint, health, --dial-timeout=30s, --command-timeout=30s]
    env:
      - {name: ETCDCTL_ENDPOINTS, value: {{ include "lattice.urls" (list . 2379) | quote }}}
      {{- with include "lattice.certificateVariables" . }}{{ trim . | nindent 6 }}{{ end }}
      {{- with include "lattice.jobLogin" (list . false) }}{{ trim . | nindent 6 }}{{ end }}
    resources: {{ toJson .Values.resize.resources }}
{{- with include "lattice.secret" . }}
    volumeMounts:
      - {name: tls, mountPath: /etc/lattice-tls, readOnly: true}
volumes:
  - name: tls
    secret: {secretName: {{ quote . }}, defaultMode: 288} # 0440
{{- end }}
{{- end -}}

{{- if int .Values.replicas }}
{{- $spec := include "lattice.test" . }}
{{- $suffix := print "-test" (include "lattice.hookSuffix" (list . $spec)) }}
{{- $labels := include "lattice.podLabels" (list . "test") | fromYaml }}
{{- $annotations := set (include "lattice.jobAnnotations" . | fromJson) "helm.sh/hook" "test" }}
apiVersion: v1
kind: Pod
metadata: {{- include "lattice.metadata" (dict "root" . "suffix" $suffix "labels" $labels "annotations" $annotations) | nindent 2 }}
spec:
  {{- $spec | nindent 2 }}
{{- end }}
