{{- $labels := include "ringwatch.labels" "config-sync" -}}
{{- $name := "ringwatch-config-sync" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
  ports:
    - { name: http, port: 7201 }
    - { name: grpc, port: 7202 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
spec:
  serviceName: {{ $name }}
  # The embedded configuration store is not replicated.
  replicas: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "ringwatch.pod" (list . .Values.configSync) | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: config-sync
          {{- include "ringwatch.container" (list . .Values.configSync "config-sync") | nindent 10 }}
          env:
            - { name: RINGWATCH_CERTIFICATES, value: /etc/ringwatch/certificates }
            - name: RINGWATCH_BROKERS
              value: {{ include "ringwatch.brokers" . }}
            {{- include "ringwatch.serverEnv" (list . "config-sync") | nindent 12 }}
            {{- include "ringwatch.extraEnv" (list . .Values.configSync) | indent 12 }}
          ports:
            - { name: http, containerPort: 7201 }
            - { name: grpc, containerPort: 7202 }
          {{- include "ringwatch.serverProbes" . | nindent 10 }}
          volumeMounts: {{- include "ringwatch.serverMounts" (list . "config-sync") | nindent 12 }}
      volumes:
        {{- include "ringwatch.serverVolumes" (list . "config-sync") | nindent 8 }}
        {{- include "ringwatch.certificateVolume" (dict "root" . "role" "config-sync" "name" $name "secretName" $name "services" (list $name)) | nindent 8 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: {{- include "ringwatch.claim" .Values.configSync.storage | nindent 8 }}
