{{- if .Values.backup.enabled }}
{{- $backup := .Values.backup }}
{{- if not $backup.s3.url -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: ringwatch-backup
  namespace: {{ .Release.Namespace }}
  annotations: { helm.sh/resource-policy: keep }
spec: {{- include "ringwatch.claim" $backup.storage | nindent 2 }}
---
{{ end -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: ringwatch-backup
  namespace: {{ .Release.Namespace }}
spec:
  schedule: {{ quote $backup.schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A retry reuses the blocks that were copied.
      backoffLimit: 2
      template:
        metadata:
          labels: {{- include "ringwatch.labels" "backup" | nindent 12 }}
        spec:
          {{- include "ringwatch.pod" (list . $backup) | nindent 10 }}
          automountServiceAccountToken: false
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
                - --config-sync=ringwatch-config-sync:7201
              env:
                {{- include "ringwatch.operatorEnv" . | nindent 16 }}
                {{- if $backup.s3.url }}
                - name: RINGWATCH_S3_ENDPOINT
                  value: {{ required "cannot back up to S3: set backup.s3.endpoint" $backup.s3.endpoint | quote }}
                - { name: RINGWATCH_S3_CREDENTIALS_FILE, value: /etc/ringwatch/credentials/s3 }
                {{- with $backup.s3.region }}
                - { name: RINGWATCH_S3_REGION, value: {{ quote . }} }
                {{- end }}
                {{- end }}
                {{- include "ringwatch.extraEnv" (list . $backup) | indent 16 }}
              volumeMounts:
                {{- include "ringwatch.operatorMounts" . | nindent 16 }}
                {{- if $backup.s3.url }}
                - { name: s3, mountPath: /etc/ringwatch/credentials, readOnly: true }
                {{- else }}
                - { name: data, mountPath: /var/lib/ringwatch }
                {{- end }}
          volumes:
            {{- include "ringwatch.operatorVolumes" . | nindent 12 }}
            {{- if $backup.s3.url }}
            - name: s3
              secret: { secretName: {{ quote $backup.s3.secretName }} }
            {{- else }}
            - name: data
              persistentVolumeClaim: { claimName: ringwatch-backup }
            {{- end }}
{{- end }}
