{{- $labels := include "ringwatch.labels" "broker" -}}
{{- $broker := .Values.broker -}}
{{- $hasSecrets := eq .Values.certificates.source "secrets" -}}
apiVersion: v1
kind: Service
metadata:
  name: ringwatch-broker
  namespace: {{ .Release.Namespace }}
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
  name: ringwatch-ingest
  namespace: {{ .Release.Namespace }}
spec:
  selector: {{- $labels | nindent 4 }}
  ports:
    - { name: http, port: 7101 }
    - { name: grpc, port: 7102 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ringwatch-broker
  namespace: {{ .Release.Namespace }}
spec:
  # Each partition needs two of its three voters.
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ringwatch-broker
  namespace: {{ .Release.Namespace }}
spec:
  serviceName: ringwatch-broker
  replicas: {{ $broker.replicas }}
  # No broker is ready until the cluster has formed, so an ordered start would never finish.
  # A scale-down is parallel too, so scale-down-policy.yaml limits it to one broker.
  podManagementPolicy: Parallel
  minReadySeconds: 15
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "ringwatch.pod" (list . $broker) | nindent 6 }}
      automountServiceAccountToken: false
      # After a failed sync the broker sends itself SIGKILL, which Linux ignores for process 1.
      shareProcessNamespace: true
      affinity:
        podAntiAffinity:
          {{- if eq $broker.nodeSpread "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- $labels | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- $labels | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq $broker.zoneSpread "required") }}
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
      containers:
        - name: broker
          {{- include "ringwatch.container" (list . $broker "broker") | nindent 10 }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: RINGWATCH_ADVERTISE
              value: $(POD_NAME).ringwatch-broker
            - { name: RINGWATCH_BOOTSTRAP_EXPECT, value: '3' }
            # Kubernetes 1.35 and later copy this label from the pod's node.
            - name: RINGWATCH_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - name: RINGWATCH_MEMORY_BYTES
              valueFrom: { resourceFieldRef: { resource: requests.memory } }
            - name: RINGWATCH_CERTIFICATES
              value: /etc/ringwatch/certificates{{ if $hasSecrets }}/$(POD_NAME){{ end }}
            {{- include "ringwatch.serverEnv" (list . "broker") | nindent 12 }}
            {{- if .Values.s3.endpoint }}
            - { name: RINGWATCH_CREDENTIALS_DIR, value: /etc/ringwatch/credentials }
            {{- end }}
            {{- include "ringwatch.extraEnv" (list . $broker) | indent 12 }}
          ports:
            - { name: http, containerPort: 7101 }
            - { name: grpc, containerPort: 7102 }
            - { name: cluster, containerPort: 7103 }
            - { name: raft, containerPort: 7104 }
          {{- include "ringwatch.serverProbes" . | nindent 10 }}
          volumeMounts:
            {{- include "ringwatch.serverMounts" (list . "broker") | nindent 12 }}
            {{- if .Values.s3.endpoint }}
            - { name: s3, mountPath: /etc/ringwatch/credentials, readOnly: true }
            {{- end }}
      volumes:
        {{- include "ringwatch.serverVolumes" (list . "broker") | nindent 8 }}
        {{- if $hasSecrets }}
        # One directory per pod. A subPath mount would not receive renewed certificates.
        - name: certificates
          projected:
            sources:
              {{- range $n := until (int $broker.replicas) }}
              - secret:
                  name: ringwatch-broker-{{ $n }}
                  items:
                    {{- range list "ca.pem" "certificate.pem" "key.pem" }}
                    - { key: {{ . }}, path: ringwatch-broker-{{ $n }}/{{ . }} }
                    {{- end }}
              {{- end }}
        {{- else }}
        {{- $services := list "${POD_NAME}.ringwatch-broker" "ringwatch-broker" "ringwatch-ingest" }}
        {{- include "ringwatch.certificateVolume" (dict "root" . "role" "broker" "name" "${POD_NAME}" "services" $services) | nindent 8 }}
        {{- end }}
        {{- if .Values.s3.endpoint }}
        - name: s3
          secret: { secretName: {{ quote .Values.s3.secretName }} }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: {{- include "ringwatch.claim" $broker.storage | nindent 8 }}
