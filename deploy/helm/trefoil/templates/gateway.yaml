{{- if .Values.gateway.enabled }}
{{- $labels := set (include "trefoil.labels" . | fromYaml) "app.kubernetes.io/component" "gateway" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "trefoil.name" . }}-gateway
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  replicas: {{ .Values.gateway.replicas }}
  selector:
    matchLabels: {{- toYaml $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- toYaml $labels | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "trefoil.pod" . | nindent 6 }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- toYaml $labels | nindent 14 }}
      containers:
        - name: gateway
          args: [gateway]
          {{- include "trefoil.container" . | nindent 10 }}
          env:
            {{- include "trefoil.env" (list . .Values.gateway.settings) | nindent 12 }}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: http, containerPort: 18181}
          resources: {{- toYaml .Values.gateway.resources | nindent 12 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "trefoil.name" . }}-gateway
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  type: {{ .Values.gateway.serviceType }}
  selector: {{- toYaml $labels | nindent 4 }}
  ports:
    - {name: redis, port: 6379}
    - {name: http, port: 18181}
{{- end }}
