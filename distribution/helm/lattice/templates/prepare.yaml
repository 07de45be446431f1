{{- /*
Removes members while their pods still run. It then waits while a restart would cost the majority, because Kubernetes
restarts the highest pod even if another one is down. If it fails, Helm changes nothing. Under Helm, its name is always
the same, so that it replaces the Job of an abandoned upgrade, which would otherwise go on removing members.

Argo CD runs it before the first sync too, when none of the chart's other objects exists.
*/ -}}
{{- if and (int .Values.replicas) (not (include "lattice.hasControlPlane" .)) }}
{{- $spec := include "lattice.resize" (dict "root" . "timeout" .Values.resize.prepareTimeoutSeconds "early" true) }}
{{- $suffix := print "-prepare" (include "lattice.hookSuffix" (list . $spec)) }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $_ := set $hook "argocd.argoproj.io/hook" "PreSync" }}
{{- $_ := set $hook "argocd.argoproj.io/hook-delete-policy" "BeforeHookCreation,HookSucceeded" }}
{{- $labels := dict "app.kubernetes.io/component" "prepare" }}
apiVersion: batch/v1
kind: Job
metadata: {{- include "lattice.metadata" (dict "root" . "suffix" $suffix "labels" $labels "annotations" $hook) | nindent 2 }}
spec:
  {{- $spec | nindent 2 }}
{{- end }}
