{{- $labels := include "ringwatch.selector" (list $ "broker") -}}
{{- $prefix := include "ringwatch.fullname" . -}}
{{- $broker := include "ringwatch.component" (list . "broker") | fromJson -}}
{{- $broker = merge $broker (include "ringwatch.brokerScheduling" . | fromYaml) -}}
{{- $hasS3Keys := and .Values.s3.endpoint (not (include "ringwatch.s3Role" .Values.s3)) -}}
{{- $hasSecrets := eq .Values.certificates.source "secrets" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $prefix }}-broker
  namespace: {{ .Release.Namespace }}
  {{- include "ringwatch.metadata" (list $) | nindent 2 }}
spec:
  clusterIP: None
  # Brokers must resolve each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
  ports:
    - { name: http, port: 7101 }
    - { name: grpc, port: 7102 }
    - { name: cluster, port: 7103 }
    - { name: raft, port: 7104 }
---
# For senders such as Prometheus and collectors. It routes only to ready brokers.
apiVersion: v1
kind: Service
metadata:
  name: {{ $prefix }}-ingest
  namespace: {{ .Release.Namespace }}
  {{- include "ringwatch.metadata" (list $ $broker.service) | nindent 2 }}
spec:
  {{- include "ringwatch.serviceFields" $broker | indent 2 }}
  selector: {{- $labels | nindent 4 }}
  ports:
    - { name: http, port: 7101 }
    - { name: grpc, port: 7102 }
{{- if dig "podDisruptionBudget" "enabled" true $broker }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $prefix }}-broker
  namespace: {{ .Release.Namespace }}
  {{- include "ringwatch.metadata" (list $) | nindent 2 }}
spec:
  # Each partition needs two of its three voters.
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $prefix }}-broker
  namespace: {{ .Release.Namespace }}
  {{- include "ringwatch.metadata" (list $ $broker) | nindent 2 }}
spec:
  serviceName: {{ $prefix }}-broker
  replicas: {{ $broker.replicas }}
  # No broker is ready until the cluster has formed, so an ordered start would never finish.
  # A scale-down is parallel too, so scale-down-policy.yaml limits it to one broker.
  podManagementPolicy: Parallel
  minReadySeconds: 15
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata: {{- include "ringwatch.podMetadata" (list $ $broker $labels) | nindent 6 }}
    spec:
      {{- include "ringwatch.pod" (list . $broker) | nindent 6 }}
      # After a failed sync the broker sends itself SIGKILL, which Linux ignores for process 1.
      shareProcessNamespace: true
      containers:
        - name: broker
          {{- include "ringwatch.container" (list . $broker "broker") | nindent 10 }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: RINGWATCH_ADVERTISE
              value: $(POD_NAME).{{ $prefix }}-broker
            - { name: RINGWATCH_BOOTSTRAP_EXPECT, value: '3' }
            # Kubernetes 1.35 and later copy this label from the pod's node.
            - name: RINGWATCH_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - name: RINGWATCH_MEMORY_BYTES
              valueFrom: { resourceFieldRef: { resource: requests.memory } }
            - name: RINGWATCH_CERTIFICATES
              value: /etc/ringwatch/certificates{{ if $hasSecrets }}/$(POD_NAME){{ end }}
            {{- if $broker.holdVersion }}
            - { name: RINGWATCH_HOLD_VERSION, value: 'true' }
            {{- end }}
            {{- include "ringwatch.items" $broker.earlyEnv | indent 12 }}
            {{- include "ringwatch.serverEnv" (list . "broker") | nindent 12 }}
            {{- if $hasS3Keys }}
            - { name: RINGWATCH_CREDENTIALS_DIR, value: /etc/ringwatch/credentials }
            {{- else if include "ringwatch.s3Role" .Values.s3 }}
            - { name: RINGWATCH_S3_CREDENTIAL_SOURCE, value: {{ .Values.s3.credentialSource }} }
            {{- end }}
            {{- include "ringwatch.extraEnv" (list . $broker) | indent 12 }}
          ports:
            - { name: http, containerPort: 7101 }
            - { name: grpc, containerPort: 7102 }
            - { name: cluster, containerPort: 7103 }
            - { name: raft, containerPort: 7104 }
          {{- include "ringwatch.probes" (list $broker (include "ringwatch.serverProbes" $)) | nindent 10 }}
          volumeMounts:
            {{- include "ringwatch.serverMounts" (list . "broker") | nindent 12 }}
            {{- if $hasS3Keys }}
            - { name: s3, mountPath: /etc/ringwatch/credentials, readOnly: true }
            {{- end }}
            {{- include "ringwatch.items" $broker.extraVolumeMounts | indent 12 }}
        {{- include "ringwatch.items" $broker.extraContainers | indent 8 }}
      volumes:
        {{- include "ringwatch.items" $broker.extraVolumes | indent 8 }}
        {{- include "ringwatch.serverVolumes" (list . "broker") | nindent 8 }}
        {{- if $hasSecrets }}
        # One directory per pod. A subPath mount would not receive renewed certificates.
        - name: certificates
          projected:
            sources:
              {{- range $n := until (int $broker.replicas) }}
              - secret:
                  name: {{ $prefix }}-broker-{{ $n }}
                  items:
                    {{- range list "ca.pem" "certificate.pem" "key.pem" }}
                    - { key: {{ . }}, path: {{ $prefix }}-broker-{{ $n }}/{{ . }} }
                    {{- end }}
              {{- end }}
        {{- else }}
        {{- $services := list (printf "${POD_NAME}.%s-broker" $prefix) (printf "%s-broker" $prefix) (printf "%s-ingest" $prefix) }}
        {{- include "ringwatch.certificateVolume" (dict "root" . "component" $broker "role" "broker" "name" "${POD_NAME}" "services" $services) | nindent 8 }}
        {{- end }}
        {{- if $hasS3Keys }}
        - name: s3
          secret: { secretName: {{ quote .Values.s3.secretName }} }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: {{- include "ringwatch.claim" $broker.storage | nindent 8 }}
