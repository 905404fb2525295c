{{- define "ringwatch.bucketPod" -}}
{{- $prefix := include "ringwatch.fullname" . -}}
{{- $s3 := .Values.s3 -}}
{{- $name := required "cannot keep history in S3: set s3.bucket" $s3.bucket -}}
{{- $bucket := dict "kind" "s3" "endpoint" $s3.endpoint "bucket" $name -}}
{{- if not (include "ringwatch.s3Role" $s3) }}
  {{- $_ := set $bucket "credentials" "s3" }}
{{- end }}
{{- range $field := list "prefix" "region" "addressing" }}
  {{- with get $s3 $field }}{{ $_ := set $bucket $field . }}{{ end }}
{{- end }}
{{- $configSync := include "ringwatch.component" (list . "configSync") | fromJson -}}
{{- $component := omit $configSync "envFrom" "initContainers" "topologySpreadConstraints" -}}
{{- $labels := include "ringwatch.selector" (list . "bucket") -}}
metadata: {{- include "ringwatch.podMetadata" (list . $component $labels) | nindent 2 }}
spec:
  {{- include "ringwatch.pod" (list . $component) | nindent 2 }}
  restartPolicy: OnFailure
  containers:
    - name: bucket
      {{- include "ringwatch.container" (list . $component "broker") | nindent 6 }}
      command:
        - sh
        - -ec
        - |
          ringwatch config put buckets/history --value "$BUCKET" --config-sync "$CONFIG_SYNC"
          ringwatch config set routes/all 'hosts=*' storageCluster=main bucket=history --config-sync "$CONFIG_SYNC"
      env:
        - { name: BUCKET, value: {{ toJson $bucket | quote }} }
        - { name: CONFIG_SYNC, value: '{{ $prefix }}-config-sync:7201' }
        {{- include "ringwatch.operatorEnv" . | nindent 8 }}
      volumeMounts: {{- include "ringwatch.operatorMounts" . | nindent 8 }}
  volumes: {{- include "ringwatch.operatorVolumes" (list . $component) | nindent 4 }}
{{- end }}

{{- if .Values.s3.endpoint }}
{{- $prefix := include "ringwatch.fullname" . -}}
{{- $pod := include "ringwatch.bucketPod" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job's pod is immutable, so each change creates a new Job.
  name: {{ $prefix }}-bucket-{{ sha256sum $pod | trunc 10 }}
  namespace: {{ .Release.Namespace }}
  {{- include "ringwatch.metadata" (list $) | nindent 2 }}
spec:
  # The commands fail until the cluster has formed.
  backoffLimit: 20
  template: {{- $pod | nindent 4 }}
{{- end }}
