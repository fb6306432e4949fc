{{/* The fields of every pod. */}}
{{- define "trefoil.podBasics" -}}
automountServiceAccountToken: false
enableServiceLinks: false
# Covers shutdown_delay_ms, two handovers of 5 s and the last requests.
terminationGracePeriodSeconds: 45
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The pod fields that nodes and gateways share. */}}
{{- define "trefoil.pod" -}}
{{ include "trefoil.podBasics" . }}
volumes:
  - name: tmp
    emptyDir: {}
  {{- if .Values.tls.enabled }}
  - name: certs
    secret:
      secretName: {{ include "trefoil.tlsSecret" . }}
      defaultMode: 0440
      items:
        - {key: ca.crt, path: ca.crt}
        - {key: tls.crt, path: node.crt}
        - {key: tls.key, path: node.key}
  {{- end }}
{{- end }}

{{/* The fields of every container. */}}
{{- define "trefoil.containerBasics" -}}
{{- $repository := required "set image.repository: build deploy/docker/Dockerfile and push it to your registry" .Values.image.repository -}}
image: "{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The container fields that nodes and gateways share. It ends in volumeMounts, to which a node adds. */}}
{{- define "trefoil.container" -}}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.enabled -}}
{{ include "trefoil.containerBasics" . }}
# /healthz answers while data is loaded, but not while a damaged store is repaired.
startupProbe:
  httpGet: {path: /healthz, port: http, scheme: {{ $scheme }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 150
readinessProbe:
  httpGet: {path: /readyz, port: http, scheme: {{ $scheme }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 2
# Not /readyz: restarting a node that has lost its majority would not help it.
livenessProbe:
  httpGet: {path: /healthz, port: http, scheme: {{ $scheme }}}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  {{- if .Values.tls.enabled }}
  - {name: certs, mountPath: /etc/trefoil/certs, readOnly: true}
  {{- end }}
{{- end }}

{{/* The variables that they share. Takes a list of the root context and the user's settings. */}}
{{- define "trefoil.env" -}}
{{- $root := first . -}}
- name: POD_IP
  valueFrom:
    fieldRef: {fieldPath: status.podIP}
# Probes use the pod's address, which may be IPv6.
- {name: TREFOIL_BIND, value: $(POD_IP)/0}
- name: TREFOIL_SEEDS
  value: {{ include "trefoil.seeds" $root | quote }}
- name: TREFOIL_SECRET
  valueFrom:
    secretKeyRef: {name: {{ include "trefoil.authSecret" $root }}, key: cluster-secret}
{{- if $root.Values.tls.enabled }}
- {name: TREFOIL_CERTS_DIR, value: /etc/trefoil/certs}
{{- end }}
{{- $reserved := list "bind" "seeds" "secret" "certs_dir" "announce_host" "zone" "data_dir" "requirepass" "requirepass_file" }}
{{- /* The delay lets Services drop a stopping pod before its ports close. */}}
{{- range $name, $value := mergeOverwrite (dict "shutdown_delay_ms" 5000) (last .) }}
{{- if or (has $name $reserved) (hasSuffix "_port" $name) }}
{{- fail (printf "settings.%s cannot be changed: the chart sets it" $name) }}
{{- end }}
- name: TREFOIL_{{ upper $name }}
  {{- /* toJson, because a million would otherwise be written as 1e+06. */}}
  value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}
{{- end }}
{{- end }}
