{{- /*
Lets the new image check the new value `config` before an upgrade changes anything. The ConfigMap still has the former
settings then, so the new ones reach the pod through an annotation. Files such as certificates may not exist yet.
*/ -}}
{{- define "lattice.check" -}}
backoffLimit: 0
{{- if not (include "lattice.byHelm" .) }}
ttlSecondsAfterFinished: 120
{{- end }}
template:
  metadata:
    labels: {{- include "lattice.podLabels" (list . "check") | nindent 6 }}
    {{- $settings := dict "lattice/config" (include "lattice.keys" (list "" .Values.config) | trim) }}
    annotations: {{ merge $settings (include "lattice.jobAnnotations" . | fromJson) | toJson }}
  spec:
    {{- include "lattice.pod" . | nindent 4 }}
    restartPolicy: Never
    containers:
      - name: check
        {{- include "lattice.container" . | nindent 8 }}
        args: [config, check, --values-only, /values/config]
        resources: {{ toJson .Values.resize.resources }}
        volumeMounts:
          - {name: values, mountPath: /values, readOnly: true}
    volumes:
      - name: values
        downwardAPI:
          items: [{path: config, fieldRef: {fieldPath: "metadata.annotations['lattice/config']"}}]
{{- end -}}

{{- if and (int .Values.replicas) (include "lattice.keys" (list "" .Values.config)) }}
{{- $spec := include "lattice.check" . }}
{{- $suffix := print "-check" (include "lattice.hookSuffix" (list . $spec)) }}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $_ := set $hook "helm.sh/hook-weight" "-1" }}
{{- $_ := set $hook "helm.sh/hook-output-log-policy" "hook-failed" }}
{{- $_ := set $hook "argocd.argoproj.io/hook" "PreSync" }}
{{- $_ := set $hook "argocd.argoproj.io/sync-wave" "-1" }}
{{- $_ := set $hook "argocd.argoproj.io/hook-delete-policy" "BeforeHookCreation,HookSucceeded" }}
{{- $labels := dict "app.kubernetes.io/component" "check" }}
apiVersion: batch/v1
kind: Job
metadata: {{- include "lattice.metadata" (dict "root" . "suffix" $suffix "labels" $labels "annotations" $hook) | nindent 2 }}
spec:
  {{- $spec | nindent 2 }}
{{- end }}
