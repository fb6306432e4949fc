{{/* At most 43 characters, so that pod labels and the suffixes of Services fit a DNS label. */}}
{{- define "trefoil.name" -}}
{{- ternary .Release.Name (printf "%s-trefoil" .Release.Name) (contains "trefoil" .Release.Name) | trunc 43 | trimSuffix "-" -}}
{{- end }}

{{- define "trefoil.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* A pod keeps its name below this domain when its address changes. */}}
{{- define "trefoil.podDomain" -}}
{{ include "trefoil.name" . }}-headless.{{ include "trefoil.domain" . }}
{{- end }}

{{/* The first three pods, so that adding more restarts none. */}}
{{- define "trefoil.seeds" -}}
{{- range $i := until (int (min 3 .Values.replicas)) -}}
{{ if $i }},{{ end }}{{ include "trefoil.name" $ }}-{{ $i }}.{{ include "trefoil.podDomain" $ }}:6379
{{- end -}}
{{- end }}

{{- define "trefoil.authSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-auth" (include "trefoil.name" .)) }}
{{- end }}

{{- define "trefoil.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "trefoil.name" .)) }}
{{- end }}

{{- define "trefoil.labels" -}}
app.kubernetes.io/name: trefoil
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Not empty if the cluster is sharded, in any spelling that a node accepts. */}}
{{- define "trefoil.sharded" -}}
{{ if or .Values.settings.shards (has (lower (toString .Values.settings.sharded)) (list "true" "yes")) }}true{{ end }}
{{- end }}
