{{- $name := include "lattice.name" . -}}
{{- $secret := include "lattice.secret" . -}}
{{- $persistent := dig "enabled" true .Values.persistence -}}
{{- $notes := dict "lattice/chart" .Chart.Name "lattice/repository" (include "lattice.namedRepository" .) -}}
{{- if and (or (.Values.restore).from (.Values.restore).at) (not .Values.restore.enabled) -}}
{{- fail "restore.from or restore.at is set, but restore.enabled is false, so nothing would be restored. Set restore.enabled=true, or remove these values." -}}
{{- end -}}
{{- /* Nothing in the pods' template depends on the number of replicas, so scaling restarts no member. */ -}}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "lattice.metadata" (dict "root" . "annotations" $notes) | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-members
  # No member is ready before a majority runs.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "lattice.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "lattice.podLabels" (list . "member") | nindent 8 }}
      {{- $own := dict "checksum/config" (include "lattice.settings" . | sha256sum) "kubectl.kubernetes.io/default-container" "lattice" }}
      annotations: {{- merge dict (.Values.podAnnotations | default dict) $own | toYaml | nindent 8 }}
    spec:
      {{- include "lattice.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 30 }}
      {{- with .Values.serviceAccountName | default (and (.Values.serviceAccount).create $name) }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "lattice.selector" . | nindent 20 }}
      {{- end }}
      {{- if or .Values.initContainers (.Values.recover).from (.Values.restore).enabled }}
      initContainers:
        {{- with .Values.initContainers }}
        {{- include "lattice.expand" (list $ .) | nindent 8 }}
        {{- end }}
        {{- if (.Values.recover).from }}
        - name: recover
          {{- include "lattice.member" . | nindent 10 }}
          args: {{- include "lattice.recover" . | nindent 12 }}
        {{- end }}
        {{- if (.Values.restore).enabled }}
        - name: restore
          {{- include "lattice.member" . | nindent 10 }}
          args: {{- include "lattice.restore" . | nindent 12 }}
        {{- end }}
      {{- end }}
      containers:
        - name: lattice
          {{- include "lattice.member" . | nindent 10 }}
          args: [start, --config, /etc/lattice/lattice.toml]
          ports:
            - {name: client, containerPort: 2379}
            - {name: raft, containerPort: 2380}
            - {name: metrics, containerPort: 9090}
          startupProbe:
            {{- if (.Values.auth).enabled }}
            # The Service gets no member before authentication is on, even if all volumes were lost. The probe needs a
            # majority, so it may fail for hours. javaOptions is for the member alone, because it may open a port.
            exec:
              command: [{{ if .Values.javaOptions }}env, LATTICE_JAVA_OPTS=-XX:TieredStopAtLevel=1, {{ end }}lattice, enable-auth]
            periodSeconds: 5
            timeoutSeconds: 120
            failureThreshold: 4320
            {{- else }}
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
            {{- end }}
          # /healthz succeeds while a member waits for the others or fetches the data, however long that takes.
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 3
            timeoutSeconds: 5
        {{- with .Values.sidecars }}
        {{- include "lattice.expand" (list $ .) | nindent 8 }}
        {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        # The default --work-dir of commands such as `lattice undo`.
        - name: work
          emptyDir: {}
        {{- if $secret }}
        - name: tls
          secret: {secretName: {{ quote $secret }}, defaultMode: 288} # 0440
        {{- end }}
        {{- with .Values.backupSecretName }}
        - name: backup
          secret: {secretName: {{ quote . }}, defaultMode: 288} # 0440
        {{- end }}
        {{- with .Values.backupClaimName }}
        - name: backup-folder
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- include "lattice.expand" (list $ .) | nindent 8 }}
        {{- end }}
  {{- if not $persistent }}
        - name: data
          emptyDir: {}
  {{- else }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        {{- with .Values.persistence.labels }}
        labels: {{ toJson . }}
        {{- end }}
        {{- with .Values.persistence.annotations }}
        annotations: {{ toJson . }}
        {{- end }}
      spec:
        accessModes: {{ .Values.persistence.accessModes | default (list "ReadWriteOnce") | toJson }}
        {{- with include "lattice.storageClass" . }}
        storageClassName: {{ ternary "" . (eq . "-") | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
  {{- end }}
