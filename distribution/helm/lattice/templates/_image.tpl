{{/* The repository that the values name. A registry replaces the one in image.repository. */}}
{{- define "lattice.namedRepository" -}}
{{- with .Values.image.registry | default (.Values.global).imageRegistry -}}
{{ trimSuffix "/" . }}/{{ regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" $.Values.image.repository "" }}
{{- else -}}
{{ .Values.image.repository }}
{{- end -}}
{{- end -}}

{{/*
The repository in use. Earlier charts ignored global.imageRegistry, and had the default "lattice". Their releases keep
the repository that they run until the values name another. The annotation lattice/repository remembers that.
*/}}
{{- define "lattice.repository" -}}
{{- $named := include "lattice.namedRepository" . -}}
{{- $installed := include "lattice.installed" . | fromJson -}}
{{- $noted := dig "metadata" "annotations" "lattice/repository" "" $installed -}}
{{- $used := $named -}}
{{- if and $installed (not .Values.image.registry) -}}
{{- $running := regexReplaceAll "(:[^/@]*)?(@.*)?$" (first $installed.spec.template.spec.containers).image "" -}}
{{- if and (has $noted (list "" $named)) (has .Values.image.repository (list $running (print "localhost/" $running))) -}}
{{- $used = $running -}}
{{- end -}}
{{- end -}}
{{- $used -}}
{{- end -}}

{{- define "lattice.image" -}}
{{ include "lattice.repository" . }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end -}}

{{/* The global and the chart's own pull Secrets as JSON. Each is given as NAME or as {name: NAME}. */}}
{{- define "lattice.pullSecrets" -}}
{{- $all := list -}}
{{- range concat ((.Values.global).imagePullSecrets | default list) .Values.image.pullSecrets -}}
{{- $all = append $all (ternary (dict "name" .) . (kindIs "string" .)) -}}
{{- end -}}
{{ uniq $all | toJson }}
{{- end -}}
