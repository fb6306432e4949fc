{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "trefoil.name" . }}
  labels: {{- merge (include "trefoil.labels" . | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  # The headless Service, which lists unready nodes too, and the gateways' Service.
  selector:
    matchLabels: {{- include "trefoil.labels" . | nindent 6 }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [node, gateway]}
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      authorization:
        credentials:
          {{- with .Values.serviceMonitor.tokenSecret }}
          name: {{ . }}
          key: token
          {{- else }}
          name: {{ include "trefoil.authSecret" . }}
          key: password
          {{- end }}
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        serverName: {{ include "trefoil.name" . }}.{{ include "trefoil.domain" . }}
        ca:
          secret: {name: {{ include "trefoil.tlsSecret" . }}, key: ca.crt}
      {{- end }}
      # The labels that the alerts in deploy/prometheus expect. A pod's name outlasts its address.
      relabelings:
        - {targetLabel: cluster, replacement: "{{ .Release.Namespace }}/{{ include "trefoil.name" . }}"}
        - {targetLabel: job, replacement: trefoil}
        - sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component]
          regex: gateway
          targetLabel: job
          replacement: trefoil-gateway
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
{{- end }}
