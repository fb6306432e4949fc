{{/* The pod fields of the backup job and the archiver. */}}
{{- define "trefoil.backupPod" -}}
{{ include "trefoil.clientPod" . }}
  {{- with .Values.backup.existingClaim }}
  - name: backups
    persistentVolumeClaim: {claimName: {{ . | quote }}}
  {{- end }}
{{- end }}

{{- define "trefoil.repository" -}}
{{- if eq (empty .Values.backup.s3.url) (empty .Values.backup.existingClaim) }}
{{- fail "set either backup.s3.url or backup.existingClaim" }}
{{- end }}
{{- .Values.backup.s3.url | default "/var/backups/trefoil/repository" }}
{{- end }}

{{/* The arguments of `create` and `archive`. */}}
{{- define "trefoil.backupSource" -}}
{{ include "trefoil.clientArguments" . }}
- {{ printf "--to=%s" (include "trefoil.repository" .) | quote }}
{{- end }}

{{- define "trefoil.backupContainer" -}}
{{- $backup := .Values.backup -}}
resources: {{- toYaml $backup.resources | nindent 2 }}
{{ include "trefoil.clientContainer" . }}
  {{- if $backup.existingClaim }}
  - {name: backups, mountPath: /var/backups/trefoil}
  {{- end }}
env:
  - name: TREFOILCLI_AUTH
    valueFrom:
      {{- if $backup.tokenSecret }}
      secretKeyRef: {name: {{ $backup.tokenSecret | quote }}, key: token}
      {{- else }}
      secretKeyRef: {name: {{ include "trefoil.authSecret" . }}, key: password}
      {{- end }}
  {{- if $backup.s3.url }}
  {{- $secret := required "set backup.s3.existingSecret: it holds the credentials for S3" $backup.s3.existingSecret }}
  {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
  - name: {{ . }}
    valueFrom:
      secretKeyRef: {name: {{ $secret | quote }}, key: {{ . }}}
  {{- end }}
  {{- with $backup.s3.region }}
  - {name: AWS_REGION, value: {{ . | quote }}}
  {{- end }}
  {{- with $backup.s3.endpoint }}
  - {name: AWS_ENDPOINT_URL, value: {{ . | quote }}}
  {{- end }}
  {{- end }}
{{- end }}
