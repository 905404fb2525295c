{{- define "ringwatch.bucketPod" -}}
{{- $s3 := .Values.s3 -}}
{{- $name := required "cannot keep history in S3: set s3.bucket" $s3.bucket -}}
{{- $bucket := dict "kind" "s3" "endpoint" $s3.endpoint "bucket" $name "credentials" "s3" -}}
{{- range $field := list "prefix" "region" }}
  {{- with get $s3 $field }}{{ $_ := set $bucket $field . }}{{ end }}
{{- end }}
{{- $route := dict "hosts" "*" "storageCluster" "main" "bucket" "history" -}}
{{- $component := omit .Values.configSync "env" -}}
metadata:
  labels: {{- include "ringwatch.labels" "bucket" | nindent 4 }}
spec:
  {{- include "ringwatch.pod" (list . $component) | nindent 2 }}
  automountServiceAccountToken: false
  restartPolicy: OnFailure
  containers:
    - name: bucket
      {{- include "ringwatch.container" (list . $component "broker") | nindent 6 }}
      command:
        - sh
        - -ec
        - |
          ringwatch config put buckets/history --value "$BUCKET" --config-sync "$CONFIG_SYNC"
          ringwatch config put routes/all --value "$ROUTE" --config-sync "$CONFIG_SYNC"
      env:
        - { name: BUCKET, value: {{ toJson $bucket | quote }} }
        - { name: ROUTE, value: {{ toJson $route | quote }} }
        - { name: CONFIG_SYNC, value: 'ringwatch-config-sync:7201' }
        {{- include "ringwatch.operatorEnv" . | nindent 8 }}
      volumeMounts: {{- include "ringwatch.operatorMounts" . | nindent 8 }}
  volumes: {{- include "ringwatch.operatorVolumes" . | nindent 4 }}
{{- end }}

{{- if .Values.s3.endpoint }}
{{- $pod := include "ringwatch.bucketPod" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job's pod is immutable, so each change creates a new Job.
  name: ringwatch-bucket-{{ sha256sum $pod | trunc 10 }}
  namespace: {{ .Release.Namespace }}
spec:
  # The commands fail until the cluster has formed.
  backoffLimit: 20
  template: {{- $pod | nindent 4 }}
{{- end }}
