{{/* What the pods of the members and of the Jobs have in common. */}}
{{- define "lattice.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- with include "lattice.pullSecrets" . | fromJsonArray }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end -}}

{{/* What their containers have in common. */}}
{{- define "lattice.container" -}}
image: {{ include "lattice.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{- $restricted := dict "readOnlyRootFilesystem" true "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL")) }}
securityContext: {{ mergeOverwrite $restricted (.Values.containerSecurityContext | default dict) | toJson }}
{{- end -}}

{{/* A pod gets a new address whenever it is replaced. Java and gRPC would each remember the old one for 30 s. */}}
{{- define "lattice.dnsOptions" -}}
-Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=1 -Dnetworkaddress.cache.ttl=1
{{- end -}}

{{/* A list from the values as YAML. It may have templates, such as the name of a parent's Secret. Takes (list $ LIST). */}}
{{- define "lattice.expand" -}}
{{ tpl (last . | default list | toYaml) (first .) }}
{{- end -}}
