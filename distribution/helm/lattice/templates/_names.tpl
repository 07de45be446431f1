{{/* The name of the StatefulSet. It leaves room for the suffixes of pods and Jobs. */}}
{{- define "lattice.name" -}}
{{- if and .Values.name .Values.fullnameOverride (ne (toString .Values.name) (toString .Values.fullnameOverride)) -}}
{{- fail (printf "name (%q) and fullnameOverride (%q) differ, but both set the name of the chart's objects. Remove one of them." (toString .Values.name) (toString .Values.fullnameOverride)) -}}
{{- end -}}
{{- $name := .Values.name | default .Values.fullnameOverride -}}
{{- if not $name -}}
{{- $name = include "lattice.defaultName" . -}}
{{- end -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$" $name) -}}
{{- fail (printf "invalid name %q for the chart's objects: expected up to 40 lower-case letters, digits and hyphens, beginning with a letter and not ending with a hyphen. Choose another with --set name=NAME." $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/*
A dependency leaves the release's name to its parent. Earlier charts took that name, and their releases keep it, because
the volumes and the members' addresses depend on it. Helm does not cache lookups, so the result is kept in the context.
*/}}
{{- define "lattice.defaultName" -}}
{{- if not .resolvedName -}}
{{- $name := printf "%s-%s" .Release.Name (.Values.nameOverride | default .Chart.Name | lower | replace "_" "-") -}}
{{- if gt (len $name) 40 -}}
{{- $name = printf "%s-%s" (trunc 31 $name) (sha256sum $name | trunc 8) -}}
{{- end -}}
{{- if not .Values.nameOverride -}}
{{- if or .Chart.IsRoot (and (not (include "lattice.exists" (list . $name))) (include "lattice.exists" (list . .Release.Name))) -}}
{{- $name = .Release.Name -}}
{{- end -}}
{{- end -}}
{{- $_ := set . "resolvedName" $name -}}
{{- end -}}
{{- .resolvedName -}}
{{- end -}}

{{/* The domain in which each member has its name. */}}
{{- define "lattice.domain" -}}
{{ include "lattice.name" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The name of the Secret with the certificate; empty without TLS. */}}
{{- define "lattice.secret" -}}
{{- if and .Values.tls.secretName .Values.tls.certManager.issuerRef -}}
{{- fail "tls.secretName and tls.certManager.issuerRef cannot be used together. Remove one of them." -}}
{{- else if and .Values.tls.insecure (or .Values.tls.secretName .Values.tls.certManager.issuerRef) -}}
{{- fail "tls.insecure cannot be used together with tls.secretName or tls.certManager.issuerRef. Remove one of them." -}}
{{- else if not (or .Values.tls.insecure .Values.tls.secretName .Values.tls.certManager.issuerRef) -}}
{{- fail "no certificate is set. Set tls.certManager.issuerRef.name or tls.secretName. To run without TLS, so that anything that reaches the pods can read and write all keys, set tls.insecure=true. An existing release must keep the choice with which it was installed." -}}
{{- else if .Values.tls.certManager.issuerRef -}}
{{ include "lattice.name" . }}-tls
{{- else -}}
{{ .Values.tls.secretName }}
{{- end -}}
{{- end -}}

{{- define "lattice.scheme" -}}
{{ if include "lattice.secret" . }}https{{ else }}http{{ end }}
{{- end -}}

{{/* The URLs of all members, separated by commas. Takes (list $ PORT). */}}
{{- define "lattice.urls" -}}
{{- $ := first . -}}
{{- $port := last . -}}
{{- range $i := until (int $.Values.replicas) -}}
{{ if $i }},{{ end }}{{ include "lattice.scheme" $ }}://{{ include "lattice.name" $ }}-{{ $i }}.{{ include "lattice.domain" $ }}:{{ $port }}
{{- end -}}
{{- end -}}

{{/* kubectl applies a hook like any object, and cannot change a Job or a pod. Takes (list $ SPEC). */}}
{{- define "lattice.hookSuffix" -}}
{{ if not (include "lattice.byHelm" (first .)) }}-{{ last . | sha256sum | trunc 8 }}{{ end }}
{{- end -}}
