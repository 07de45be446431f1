{{/* The spec of a Job that runs `lattice resize`. Takes (list $ TIMEOUT ARGUMENT…). */}}
{{- define "lattice.resize" -}}
{{- $ := first . -}}
{{- $timeout := int (index . 1) -}}
{{- $secret := include "lattice.secret" $ -}}
# The command repeats what may succeed later. When it fails, another attempt could undo a later upgrade.
backoffLimit: 0
podFailurePolicy:
  rules:
    - action: Ignore
      onPodConditions: [{type: DisruptionTarget, status: "True"}]
activeDeadlineSeconds: {{ add $timeout 50 }}
template:
  metadata:
    labels:
      {{- $own := set (include "lattice.selector" $ | fromYaml) "app.kubernetes.io/component" "resize" }}
      {{- merge $own $.Values.podLabels | toYaml | nindent 6 }}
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
          {{- range slice . 2 }}
          - {{ . }}
          {{- end }}
          {{- if $secret }}
          - --cacert=/etc/lattice-tls/ca.crt
          - --cert=/etc/lattice-tls/tls.crt
          - --key=/etc/lattice-tls/tls.key
          {{- end }}
          {{- if $.Values.resize.loginSecretName }}
          - --user=$(LOGIN_USER)
          {{- end }}
        env:
          {{- with $.Values.resize.loginSecretName }}
          - name: LOGIN_USER
            valueFrom: {secretKeyRef: {name: {{ quote . }}, key: username}}
          - name: ETCDCTL_PASSWORD
            valueFrom: {secretKeyRef: {name: {{ quote . }}, key: password}}
          {{- end }}
          - name: REPLICAS
            valueFrom: {configMapKeyRef: {name: {{ include "lattice.name" $ }}, key: replicas}}
          - name: LATTICE_JAVA_OPTS
            value: {{ include "lattice.dnsOptions" $ }} -XX:TieredStopAtLevel=1
        resources: {{ toJson $.Values.resize.resources }}
    {{- if $secret }}
        volumeMounts:
          - {name: tls, mountPath: /etc/lattice-tls, readOnly: true}
    volumes:
      - name: tls
        secret: {secretName: {{ quote $secret }}, defaultMode: 288} # 0440
    {{- end }}
{{- end -}}
