{{- if .Values.backup.enabled }}
{{- $prefix := include "ringwatch.fullname" . -}}
{{- $backup := include "ringwatch.component" (list . "backup") | fromJson -}}
{{- $labels := include "ringwatch.selector" (list . "backup") -}}
{{- $role := include "ringwatch.s3Role" $backup.s3 -}}
{{- if not $backup.s3.url -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $prefix }}-backup
  namespace: {{ .Release.Namespace }}
  {{- include "ringwatch.metadata" (list $ (dict "annotations" (dict "helm.sh/resource-policy" "keep"))) | nindent 2 }}
spec: {{- include "ringwatch.claim" $backup.storage | nindent 2 }}
---
{{ end -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $prefix }}-backup
  namespace: {{ .Release.Namespace }}
  {{- include "ringwatch.metadata" (list $ $backup) | nindent 2 }}
spec:
  schedule: {{ quote $backup.schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A retry reuses the blocks that were copied.
      backoffLimit: 2
      template:
        metadata: {{- include "ringwatch.podMetadata" (list . $backup $labels) | nindent 10 }}
        spec:
          {{- include "ringwatch.pod" (list . $backup) | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "ringwatch.container" (list . $backup "broker") | nindent 14 }}
              command:
                - ringwatch
                - store
                - backup
                - --incremental
                - {{ $backup.s3.url | default "/var/lib/ringwatch/backup" | quote }}
                - --keep={{ int $backup.keep }}
                - --expect-every={{ $backup.expectEvery }}
                - --config-sync={{ $prefix }}-config-sync:7201
              env:
                {{- include "ringwatch.operatorEnv" . | nindent 16 }}
                {{- include "ringwatch.items" $backup.earlyEnv | indent 16 }}
                {{- if $backup.s3.url }}
                - name: RINGWATCH_S3_ENDPOINT
                  value: {{ required "cannot back up to S3: set backup.s3.endpoint" $backup.s3.endpoint | quote }}
                {{- if $role }}
                - { name: RINGWATCH_S3_CREDENTIAL_SOURCE, value: {{ $role }} }
                {{- else }}
                - { name: RINGWATCH_S3_CREDENTIALS_FILE, value: /etc/ringwatch/credentials/s3 }
                {{- end }}
                {{- with $backup.s3.addressing }}
                - { name: RINGWATCH_S3_ADDRESSING, value: {{ . }} }
                {{- end }}
                {{- with $backup.s3.region }}
                - { name: RINGWATCH_S3_REGION, value: {{ quote . }} }
                {{- end }}
                {{- end }}
                {{- include "ringwatch.extraEnv" (list . $backup) | indent 16 }}
              volumeMounts:
                {{- include "ringwatch.operatorMounts" . | nindent 16 }}
                {{- if not $backup.s3.url }}
                - { name: data, mountPath: /var/lib/ringwatch }
                {{- else if not $role }}
                - { name: s3, mountPath: /etc/ringwatch/credentials, readOnly: true }
                {{- end }}
                {{- include "ringwatch.items" $backup.extraVolumeMounts | indent 16 }}
          volumes:
            {{- include "ringwatch.items" $backup.extraVolumes | indent 12 }}
            {{- include "ringwatch.operatorVolumes" (list . $backup) | nindent 12 }}
            {{- if not $backup.s3.url }}
            - name: data
              persistentVolumeClaim: { claimName: {{ $prefix }}-backup }
            {{- else if not $role }}
            - name: s3
              secret: { secretName: {{ quote $backup.s3.secretName }} }
            {{- end }}
{{- end }}
