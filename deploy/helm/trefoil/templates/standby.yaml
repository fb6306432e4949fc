{{- /* The parentheses allow an upgrade with --reuse-values from a chart that had no standby. */}}
{{- if (.Values.standby).enabled }}
{{- $from := required "set standby.from to the repository of the source's archive" .Values.standby.from }}
{{- if include "trefoil.sharded" . }}
{{- fail "a standby cannot be sharded: remove settings.shards and settings.sharded" }}
{{- end }}
{{- /* The follower's pod is a backup pod whose repository is the source's. */}}
{{- $values := deepCopy .Values }}
{{- if hasPrefix "s3://" $from }}
{{- $_ := set $values.backup.s3 "url" $from }}
{{- $_ := set $values.backup "existingClaim" "" }}
{{- else if $values.backup.existingClaim }}
{{- $_ := set $values.backup.s3 "url" "" }}
{{- $_ := set $values.backup.s3 "serviceAccount" "" }}
{{- else }}
{{- fail "a directory in standby.from needs backup.existingClaim, which is mounted at /var/backups/trefoil" }}
{{- end }}
{{- $source := dict "Values" $values "Release" .Release "Chart" .Chart }}
{{- $labels := set (include "trefoil.labels" . | fromYaml) "app.kubernetes.io/component" "follower" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "trefoil.name" . }}-follower
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  # A second follower would only repeat the work of the first.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- toYaml $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- toYaml $labels | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "trefoil.backupPod" $source | nindent 6 }}
      containers:
        - name: follower
          args:
            - standby
            - follow
            {{- include "trefoil.clientArguments" . | nindent 12 }}
            - {{ printf "--from=%s" $from | quote }}
            {{- with include "trefoil.repositoryAccess" $source | trim }}
            {{- . | nindent 12 }}
            {{- end }}
          {{- include "trefoil.backupContainer" $source | nindent 10 }}
{{- end }}
