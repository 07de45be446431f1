{{/*
What the cluster has so far. `helm template`, kustomize and Argo CD render without a cluster, and every lookup is then
empty.
*/}}

{{/* Is not empty if Helm itself manages the release, and so runs its hooks. Even an empty list is a result. */}}
{{- define "lattice.byHelm" -}}
{{ if lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}true{{ end }}
{{- end -}}

{{/* The release's StatefulSet as JSON, which is {} if there is none. */}}
{{- define "lattice.installed" -}}
{{ lookup "apps/v1" "StatefulSet" .Release.Namespace (include "lattice.name" .) | toJson }}
{{- end -}}

{{/* Is not empty if this chart has members of a name, or has left their volumes. Takes (list $ NAME). */}}
{{- define "lattice.exists" -}}
{{- $ := first . -}}
{{- $name := last . -}}
{{- $found := lookup "apps/v1" "StatefulSet" $.Release.Namespace $name -}}
{{- if not $found -}}
{{- range $i := until 5 -}}
{{- $found = $found | default (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name $i)) -}}
{{- end -}}
{{- end -}}
{{- $isLattice := eq (dig "metadata" "labels" "app.kubernetes.io/name" "" $found) "lattice" -}}
{{- /* A parent may have this chart twice, under two aliases. */ -}}
{{- $isOurs := eq (dig "metadata" "annotations" "lattice/chart" $.Chart.Name $found) $.Chart.Name -}}
{{ if and $isLattice $isOurs }}true{{ end }}
{{- end -}}

{{/* The number of members. With replicas=0, their pods are stopped, but they remain members. */}}
{{- define "lattice.members" -}}
{{- $replicas := int .Values.replicas -}}
{{- $before := (lookup "v1" "ConfigMap" .Release.Namespace (include "lattice.name" .)).data | default dict -}}
{{- $members := int ($before.members | default $before.replicas | default 3) -}}
{{- if and (eq (toString $before.replicas) "0") (gt $replicas 0) (lt $replicas $members) -}}
{{- fail (printf "cannot go from replicas=0 to replicas=%d: the cluster has %d members, and a stopped cluster cannot remove members. Start it with replicas=%d first, and then scale it down." $replicas $members $members) -}}
{{- end -}}
{{ $replicas | default $members }}
{{- end -}}

{{/* The class of the volumes. It cannot change, so a global class applies only to a new StatefulSet. */}}
{{- define "lattice.storageClass" -}}
{{- $claims := dig "spec" "volumeClaimTemplates" list (include "lattice.installed" . | fromJson) -}}
{{- if .Values.persistence.storageClass -}}
{{ .Values.persistence.storageClass }}
{{- else if not $claims -}}
{{ (.Values.global).storageClass | default (.Values.global).defaultStorageClass | default "" }}
{{- else if hasKey (first $claims).spec "storageClassName" -}}
{{ (first $claims).spec.storageClassName | default "-" }}
{{- end -}}
{{- end -}}
