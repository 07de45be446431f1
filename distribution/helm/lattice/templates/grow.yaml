{{- /*
Adds the members that the cluster lacks. It is no hook of Helm, because it needs the new pods, and `helm upgrade --wait`
waits for these before it runs a later hook. A Job cannot be changed, so each revision replaces it with one of another
name. Argo CD has no revisions, so it runs the Job during each sync.
*/ -}}
{{- if and (gt (int .Values.replicas) 1) (not (include "lattice.hasControlPlane" .)) }}
{{- $spec := include "lattice.resize" (dict "root" . "timeout" .Values.resize.growTimeoutSeconds "early" false) }}
{{- $suffix := print "-grow-" (print .Release.Revision $spec | sha256sum | trunc 8) }}
{{- $sync := dict "argocd.argoproj.io/hook" "Sync" "argocd.argoproj.io/hook-delete-policy" "BeforeHookCreation" }}
apiVersion: batch/v1
kind: Job
metadata: {{- include "lattice.metadata" (dict "root" . "suffix" $suffix "annotations" $sync) | nindent 2 }}
spec:
  {{- $spec | nindent 2 }}
{{- if include "lattice.byHelm" . }}
{{- $hook := dict "helm.sh/hook" "pre-rollback" "helm.sh/hook-weight" "1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
---
# A failed upgrade may have removed members, and it leaves the finished Job above in place. This hook takes that Job's
# name, runs no pod and is deleted. A rollback therefore finds the Job missing, and runs it again.
apiVersion: batch/v1
kind: Job
metadata: {{- include "lattice.metadata" (dict "root" . "suffix" $suffix "annotations" $hook) | nindent 2 }}
spec:
  completions: 0
  {{- $spec | nindent 2 }}
{{- end }}
{{- end }}
