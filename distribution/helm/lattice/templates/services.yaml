{{- $service := .Values.service | default dict -}}
{{- $type := $service.type | default "ClusterIP" -}}
{{- if and $service.nodePort (eq $type "ClusterIP") -}}
{{- fail "service.nodePort cannot be used with service.type=ClusterIP. Set service.type to NodePort or LoadBalancer, or remove service.nodePort." -}}
{{- end -}}
apiVersion: v1
kind: Service
metadata: {{- include "lattice.metadata" (dict "root" . "labels" $service.labels "annotations" $service.annotations) | nindent 2 }}
spec:
  type: {{ $type }}
  {{- range $key, $value := pick $service "clusterIP" "externalTrafficPolicy" "loadBalancerClass" "loadBalancerSourceRanges" }}
  {{- if $value }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  selector: {{- include "lattice.selector" . | nindent 4 }}
  ports:
    - name: client
      port: {{ $service.port | default 2379 }}
      targetPort: client
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "lattice.metadata" (dict "root" . "suffix" "-members" "labels" (include "lattice.selector" . | fromYaml)) | nindent 2 }}
spec:
  clusterIP: None
  # The members must find each other in order to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "lattice.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: raft, port: 2380, targetPort: raft}
    - {name: metrics, port: 9090, targetPort: metrics}
