{{- $name := include "lattice.name" . -}}
{{- $secret := include "lattice.secret" . -}}
{{- /* Nothing in the pods' template depends on the number of replicas, so scaling restarts no member. */ -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "lattice.labels" . | nindent 4 }}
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
      labels: {{- merge (include "lattice.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        checksum/config: {{ include "lattice.settings" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "lattice.pod" . | nindent 6 }}
      {{- with .Values.serviceAccountName }}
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
      containers:
        - name: lattice
          {{- include "lattice.container" . | nindent 10 }}
          args: [start, --config, /etc/lattice/lattice.toml]
          env:
            - name: LATTICE_CLUSTER_NODE_ID
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: LATTICE_JAVA_OPTS
              value: {{ print (include "lattice.dnsOptions" .) " " .Values.javaOptions | trim | quote }}
            {{- if and (hasKey .Values "heldLevel") (ge (int .Values.heldLevel) 0) }}
            - {name: LATTICE_UPGRADE_HELD_LEVEL, value: {{ quote .Values.heldLevel }}}
            {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: raft, containerPort: 2380}
            - {name: metrics, containerPort: 9090}
          # /healthz succeeds while a member waits for the others or fetches the data, however long that takes.
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 3
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/lattice}
            - {name: config, mountPath: /etc/lattice, readOnly: true}
            - {name: work, mountPath: /var/tmp}
            {{- if $secret }}
            - {name: tls, mountPath: /etc/lattice-tls, readOnly: true}
            {{- end }}
            {{- if .Values.backupSecretName }}
            - {name: backup, mountPath: /etc/lattice-backup, readOnly: true}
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
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
