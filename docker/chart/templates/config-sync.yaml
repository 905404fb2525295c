{{- $labels := include "ringwatch.selector" (list $ "config-sync") -}}
{{- $name := printf "%s-config-sync" (include "ringwatch.fullname" .) -}}
{{- $configSync := include "ringwatch.component" (list . "configSync") | fromJson -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  {{- include "ringwatch.metadata" (list $) | nindent 2 }}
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
  {{- include "ringwatch.metadata" (list $ $configSync) | nindent 2 }}
spec:
  serviceName: {{ $name }}
  # The embedded configuration store is not replicated.
  replicas: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata: {{- include "ringwatch.podMetadata" (list $ $configSync $labels) | nindent 6 }}
    spec:
      {{- include "ringwatch.pod" (list . $configSync) | nindent 6 }}
      containers:
        - name: config-sync
          {{- include "ringwatch.container" (list . $configSync "config-sync") | nindent 10 }}
          env:
            - { name: RINGWATCH_CERTIFICATES, value: /etc/ringwatch/certificates }
            - name: RINGWATCH_BROKERS
              value: {{ include "ringwatch.brokers" . }}
            {{- include "ringwatch.items" $configSync.earlyEnv | indent 12 }}
            {{- include "ringwatch.serverEnv" (list . "config-sync") | nindent 12 }}
            {{- include "ringwatch.extraEnv" (list . $configSync) | indent 12 }}
          ports:
            - { name: http, containerPort: 7201 }
            - { name: grpc, containerPort: 7202 }
          {{- include "ringwatch.probes" (list $configSync (include "ringwatch.serverProbes" $)) | nindent 10 }}
          volumeMounts:
            {{- include "ringwatch.serverMounts" (list . "config-sync") | nindent 12 }}
            {{- include "ringwatch.items" $configSync.extraVolumeMounts | indent 12 }}
        {{- include "ringwatch.items" $configSync.extraContainers | indent 8 }}
      volumes:
        {{- include "ringwatch.items" $configSync.extraVolumes | indent 8 }}
        {{- include "ringwatch.serverVolumes" (list . "config-sync") | nindent 8 }}
        {{- include "ringwatch.certificateVolume" (dict "root" . "component" $configSync "role" "config-sync" "name" $name "secretName" $name "services" (list $name)) | nindent 8 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: {{- include "ringwatch.claim" $configSync.storage | nindent 8 }}
