{{/* Selects the members' pods, and not those of the Jobs. */}}
{{- define "lattice.selector" -}}
app.kubernetes.io/name: lattice
app.kubernetes.io/instance: {{ include "lattice.name" . | quote }}
app.kubernetes.io/component: member
{{- end -}}

{{- define "lattice.labels" -}}
app.kubernetes.io/name: lattice
app.kubernetes.io/instance: {{ include "lattice.name" . | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* An object's metadata. Takes a dict with the key root, and optionally suffix, labels and annotations. */}}
{{- define "lattice.metadata" -}}
{{- $values := .root.Values -}}
name: {{ print (include "lattice.name" .root) (.suffix | default "") | quote }}
namespace: {{ quote .root.Release.Namespace }}
labels:
  {{- merge (include "lattice.labels" .root | fromYaml) (.labels | default dict) ($values.commonLabels | default dict) | toYaml | nindent 2 }}
{{- with merge dict (.annotations | default dict) ($values.commonAnnotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* A pod's labels. Takes (list $ COMPONENT). */}}
{{- define "lattice.podLabels" -}}
{{- $ := first . -}}
{{- $own := set (include "lattice.selector" $ | fromYaml) "app.kubernetes.io/component" (last .) -}}
{{ merge $own ($.Values.podLabels | default dict) ($.Values.commonLabels | default dict) | toYaml }}
{{- end -}}

{{/* The annotations of the pods of the Jobs and the test. */}}
{{- define "lattice.jobAnnotations" -}}
{{ merge dict (.Values.resize.podAnnotations | default dict) (.Values.podAnnotations | default dict) | toJson }}
{{- end -}}
