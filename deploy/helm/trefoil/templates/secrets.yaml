{{- /* Both Secrets outlive the release, as the volumes do: a new installation must fit the data that it finds. */}}
{{- if not .Values.auth.existingSecret }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "trefoil.authSecret" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "trefoil.authSecret" . }}
  labels: {{- include "trefoil.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
data:
  password: {{ get $old "password" | default (randAlphaNum 32 | b64enc) | quote }}
  cluster-secret: {{ get $old "cluster-secret" | default (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ include "trefoil.tlsSecret" . }}
  labels: {{- include "trefoil.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace (include "trefoil.tlsSecret" .)).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- $name := include "trefoil.name" . }}
  {{- $hosts := list (printf "*.%s" (include "trefoil.podDomain" .)) "localhost" }}
  {{- range $service := list $name (printf "%s-gateway" $name) }}
  {{- $short := printf "%s.%s" $service $.Release.Namespace }}
  {{- $hosts = concat $hosts (list $service $short (printf "%s.svc" $short) (printf "%s.%s" $service (include "trefoil.domain" $))) }}
  {{- end }}
  {{- $ca := genCA (printf "%s CA" $name) 3650 }}
  {{- $certificate := genSignedCert $name (list "127.0.0.1") $hosts 3650 $ca }}
  ca.crt: {{ $ca.Cert | b64enc }}
  tls.crt: {{ $certificate.Cert | b64enc }}
  tls.key: {{ $certificate.Key | b64enc }}
  {{- end }}
{{- end }}
