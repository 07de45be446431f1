{{/*
The spec of a Job that runs `lattice resize`. Takes a dict with the keys root, timeout and early. An early Job shrinks
the cluster before the other objects are applied. The other Job grows it.
*/}}
{{- define "lattice.resize" -}}
{{- $ := .root -}}
{{- $timeout := int .timeout -}}
{{- $rendered := not (include "lattice.byHelm" $) -}}
{{- $secret := include "lattice.secret" $ -}}
# The command repeats what may succeed later. When it fails, another attempt could undo a later upgrade.
backoffLimit: 0
podFailurePolicy:
  rules:
    - action: Ignore
      onPodConditions: [{type: DisruptionTarget, status: "True"}]
activeDeadlineSeconds: {{ add $timeout 50 }}
{{- if $rendered }}
# kubectl runs the same Job again only if it is gone.
ttlSecondsAfterFinished: 120
{{- end }}
template:
  metadata:
    labels: {{- include "lattice.podLabels" (list $ "resize") | nindent 6 }}
    annotations: {{ include "lattice.jobAnnotations" $ }}
  spec:
    {{- include "lattice.pod" $ | nindent 4 }}
    restartPolicy: Never
    containers:
      - name: resize
        {{- include "lattice.container" $ | nindent 8 }}
        args:
          - resize
          - --peer-urls={{ include "lattice.urls" (list $ 2380) }}
          - --endpoints={{ include "lattice.urls" (list $ 2379) }}
          - --timeout={{ $timeout }}
          {{- if .early }}
          - --shrink-from=$(REPLICAS)
          - --before-restart
          {{- end }}
          {{- if $secret }}
          - --cacert=/etc/lattice-tls/ca.crt
          - --cert=/etc/lattice-tls/tls.crt
          - --key=/etc/lattice-tls/tls.key
          {{- end }}
          {{- if $.Values.resize.loginSecretName }}
          - --user=$(ETCDCTL_USER)
          {{- end }}
        env:
          {{- with include "lattice.jobLogin" (list $ .early) }}{{ trim . | nindent 10 }}{{ end }}
          {{- if .early }}
          - name: REPLICAS
            valueFrom: {configMapKeyRef: {name: {{ include "lattice.name" $ | quote }}, key: replicas, optional: {{ $rendered }}}}
          {{- end }}
          {{- if and .early $rendered (not (or $.Chart.IsRoot $.Values.name $.Values.fullnameOverride $.Values.nameOverride)) }}
          - name: CHART_NAMESAKE_CONFIG
            valueFrom: {configMapKeyRef: {name: {{ quote $.Release.Name }}, key: lattice.toml, optional: true}}
          {{- end }}
          - name: LATTICE_JAVA_OPTS
            value: {{ include "lattice.dnsOptions" $ }} -XX:TieredStopAtLevel=1
        resources: {{ toJson $.Values.resize.resources }}
    {{- if $secret }}
        volumeMounts:
          - {name: tls, mountPath: /etc/lattice-tls, readOnly: true}
    volumes:
      - name: tls
        secret: {secretName: {{ quote $secret }}, optional: {{ and .early $rendered }}, defaultMode: 288} # 0440
    {{- end }}
{{- end -}}
