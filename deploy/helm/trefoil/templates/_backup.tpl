{{/* The pod fields of the backup job, the archiver and the follower. */}}
{{- define "trefoil.backupPod" -}}
{{ include "trefoil.clientPod" . }}
  {{- with .Values.backup.existingClaim }}
  - name: backups
    persistentVolumeClaim: {claimName: {{ . | quote }}}
  {{- end }}
  {{- with .Values.backup.keySecret }}
  - name: backup-key
    secret:
      secretName: {{ . | quote }}
      items:
        - {key: key, path: key}
  {{- end }}
{{- with .Values.backup.s3.serviceAccount }}
{{- if or $.Values.backup.s3.existingSecret (not $.Values.backup.s3.url) }}
{{- fail "backup.s3.serviceAccount needs backup.s3.url, and replaces backup.s3.existingSecret" }}
{{- end }}
serviceAccountName: {{ . | quote }}
{{- end }}
{{- end }}

{{- define "trefoil.repository" -}}
{{- if eq (empty .Values.backup.s3.url) (empty .Values.backup.existingClaim) }}
{{- fail "set either backup.s3.url or backup.existingClaim" }}
{{- end }}
{{- .Values.backup.s3.url | default "/var/backups/trefoil/repository" }}
{{- end }}

{{/* The arguments with which every verb opens the repository. */}}
{{- define "trefoil.repositoryAccess" -}}
{{- if .Values.backup.keySecret }}
- --key-file=/etc/trefoil/backup-key/key
{{- end }}
{{- if .Values.backup.s3.serviceAccount }}
- --aws-credential-chain
{{- end }}
{{- end }}

{{/* The arguments of `create` and `archive`. */}}
{{- define "trefoil.backupSource" -}}
{{ include "trefoil.clientArguments" . }}
- {{ printf "--to=%s" (include "trefoil.repository" .) | quote }}
{{- include "trefoil.repositoryAccess" . }}
{{- end }}

{{- define "trefoil.backupContainer" -}}
{{- $backup := .Values.backup -}}
resources: {{- toYaml $backup.resources | nindent 2 }}
{{ include "trefoil.clientContainer" . }}
  {{- if $backup.existingClaim }}
  - {name: backups, mountPath: /var/backups/trefoil}
  {{- end }}
  {{- if $backup.keySecret }}
  - {name: backup-key, mountPath: /etc/trefoil/backup-key, readOnly: true}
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
  {{- if not $backup.s3.serviceAccount }}
  {{- $secret := required "set backup.s3.existingSecret or backup.s3.serviceAccount: S3 needs credentials" $backup.s3.existingSecret }}
  {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
  - name: {{ . }}
    valueFrom:
      secretKeyRef: {name: {{ $secret | quote }}, key: {{ . }}}
  {{- end }}
  {{- end }}
  {{- with $backup.s3.region }}
  - {name: AWS_REGION, value: {{ . | quote }}}
  {{- end }}
  {{- with $backup.s3.endpoint }}
  {{- /* AWS_ENDPOINT_URL would also redirect the calls that assume the role. */}}
  - {name: AWS_ENDPOINT_URL{{ if $backup.s3.serviceAccount }}_S3{{ end }}, value: {{ . | quote }}}
  {{- end }}
  {{- end }}
{{- end }}
