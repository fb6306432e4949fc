{{- $name := include "trefoil.name" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "trefoil.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-headless
  replicas: {{ .Values.replicas }}
  # No node is ready before a majority has started. Updates replace one pod at a time; see upgrade-check.yaml.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "trefoil.labels" . | nindent 6 }}
      app.kubernetes.io/component: node
  template:
    metadata:
      labels:
        {{- include "trefoil.labels" . | nindent 8 }}
        app.kubernetes.io/component: node
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "trefoil.pod" . | nindent 6 }}
      {{- $selector := dict "matchLabels" (set (include "trefoil.labels" . | fromYaml) "app.kubernetes.io/component" "node") }}
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: {{- list $apart | toYaml | nindent 12 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{- toYaml $apart | nindent 16 }}
          {{- end }}
      {{- if eq .Values.failureDomain "zone" }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {{- toYaml $selector | nindent 12 }}
      {{- end }}
      containers:
        - name: trefoil
          args: [start]
          {{- include "trefoil.container" . | nindent 10 }}
            - {name: data, mountPath: /var/lib/trefoil}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: TREFOIL_ANNOUNCE_HOST
              value: $(POD_NAME).{{ include "trefoil.podDomain" . }}
            - name: TREFOIL_ZONE
              valueFrom:
                fieldRef:
                  {{- if eq .Values.failureDomain "zone" }}
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
                  {{- else }}
                  fieldPath: spec.nodeName
                  {{- end }}
            - {name: TREFOIL_DATA_DIR, value: /var/lib/trefoil/trefoil-data}
            - name: TREFOIL_REQUIREPASS
              valueFrom:
                secretKeyRef: {name: {{ include "trefoil.authSecret" . }}, key: password}
            # For the trefoil command under kubectl exec.
            - {name: TREFOILCLI_AUTH, value: $(TREFOIL_REQUIREPASS)}
            {{- if not (include "trefoil.sharded" .) }}
            - {name: TREFOIL_SENTINEL_PORT, value: "26379"}
            {{- end }}
            {{- include "trefoil.env" (list . .Values.settings) | nindent 12 }}
          ports:
            - {name: redis, containerPort: 6379}
            {{- if not (include "trefoil.sharded" .) }}
            - {name: sentinel, containerPort: 26379}
            - {name: sentinel-data, containerPort: 26479}
            {{- else if and .Values.settings.shards (not .Values.settings.member_ports) }}
            - {name: redis-2, containerPort: 16379}
            - {name: redis-3, containerPort: 26379}
            {{- end }}
            - {name: influx, containerPort: 8086}
            - {name: http, containerPort: 18180}
            - {name: rpc, containerPort: 18182}
            - {name: swim-tcp, containerPort: 18183}
            - {name: swim-udp, containerPort: 18183, protocol: UDP}
          resources: {{- toYaml .Values.resources | nindent 12 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size | quote }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "trefoil.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector: {{- toYaml $selector | nindent 4 }}
