{{- if .Values.tls.certManager.issuerRef }}
{{- $name := include "lattice.name" . }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "lattice.metadata" (dict "root" .) | nindent 2 }}
spec:
  secretName: {{ include "lattice.secret" . }}
  issuerRef: {{ toJson .Values.tls.certManager.issuerRef }}
  duration: {{ .Values.tls.certManager.duration }}
  commonName: {{ $name }}
  # The wildcard covers the members of every size of cluster.
  dnsNames:
    - "*.{{ include "lattice.domain" . }}"
    - {{ $name }}
    - {{ $name }}.{{ .Release.Namespace }}
    - {{ $name }}.{{ .Release.Namespace }}.svc
    - {{ $name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
    {{- range .Values.tls.certManager.extraDnsNames }}
    - {{ quote . }}
    {{- end }}
    # These three are for `kubectl port-forward`.
    - localhost
  ipAddresses: [127.0.0.1, "::1"]
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
{{- end }}
