{{- $allGateways := include "ringwatch.gatewaySelector" . -}}
{{- $prefix := include "ringwatch.fullname" . -}}
{{- $gateway := include "ringwatch.component" (list . "gateway") | fromJson -}}
{{- $gateway = merge $gateway (include "ringwatch.gatewayScheduling" . | fromYaml) -}}
{{- $ingress := .Values.ingress -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $prefix }}-gateway
  namespace: {{ .Release.Namespace }}
  {{- include "ringwatch.metadata" (list $ $gateway.service) | nindent 2 }}
spec:
  {{- include "ringwatch.serviceFields" $gateway | indent 2 }}
  selector: {{- $allGateways | nindent 4 }}
  ports:
    - { name: http, port: 7301, appProtocol: https }
{{- if dig "podDisruptionBudget" "enabled" true $gateway }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $prefix }}-gateway
  namespace: {{ .Release.Namespace }}
  {{- include "ringwatch.metadata" (list $) | nindent 2 }}
spec:
  # Only a gateway reports a lost quorum.
  maxUnavailable: 1
  selector:
    matchLabels: {{- $allGateways | nindent 6 }}
{{- end }}
{{- range $i := until (int $gateway.replicas) }}
{{- $component := ternary "gateway" (printf "gateway-%d" (add1 $i)) (eq $i 0) }}
{{- $name := printf "%s-%s" $prefix $component }}
{{- $labels := include "ringwatch.selector" (list $ $component) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  {{- include "ringwatch.metadata" (list $ $gateway) | nindent 2 }}
spec:
  # Each gateway has its own Deployment. Replicas would share one certificate, and so mix their own metrics.
  replicas: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      {{- include "ringwatch.podMetadata" (list $ $gateway (printf "%s\nringwatch/role: gateway" $labels)) | nindent 6 }}
    spec:
      {{- include "ringwatch.pod" (list $ $gateway) | nindent 6 }}
      containers:
        - name: gateway
          {{- include "ringwatch.container" (list $ $gateway "visualization-gateway") | nindent 10 }}
          env:
            - { name: RINGWATCH_CERTIFICATES, value: /etc/ringwatch/certificates }
            - { name: RINGWATCH_SESSION_KEYS, value: /etc/ringwatch/sessions/session-keys.json }
            - name: RINGWATCH_BROKERS
              value: {{ include "ringwatch.brokers" $ }}
            - { name: RINGWATCH_CONFIG_SYNC_URL, value: 'https://{{ $prefix }}-config-sync:7201' }
            - { name: RINGWATCH_CONFIG_SYNC_TOKEN_FILE, value: /etc/ringwatch/token/gateway.token }
            {{- include "ringwatch.items" $gateway.earlyEnv | indent 12 }}
            {{- include "ringwatch.serverEnv" (list $ "gateway") | nindent 12 }}
            {{- with $ingress.host }}
            - { name: RINGWATCH_PUBLIC_URL, value: 'https://{{ . }}' }
            {{- end }}
            {{- with $ingress.trustedProxies }}
            - { name: RINGWATCH_TRUSTED_PROXIES, value: {{ join "," . | quote }} }
            {{- end }}
            {{- include "ringwatch.extraEnv" (list $ $gateway) | indent 12 }}
          ports:
            - { name: http, containerPort: 7301 }
          {{- include "ringwatch.probes" (list $gateway (include "ringwatch.serverProbes" $)) | nindent 10 }}
          volumeMounts:
            {{- include "ringwatch.serverMounts" (list $ "gateway") | nindent 12 }}
            - { name: sessions, mountPath: /etc/ringwatch/sessions, readOnly: true }
            - { name: token, mountPath: /etc/ringwatch/token, readOnly: true }
            {{- include "ringwatch.items" $gateway.extraVolumeMounts | indent 12 }}
        {{- include "ringwatch.items" $gateway.extraContainers | indent 8 }}
      volumes:
        {{- include "ringwatch.items" $gateway.extraVolumes | indent 8 }}
        - name: data
          emptyDir: {}
        {{- include "ringwatch.serverVolumes" (list $ "gateway") | nindent 8 }}
        {{- include "ringwatch.certificateVolume" (dict "root" $ "component" $gateway "role" "gateway" "name" $name "secretName" $name "services" (list (printf "%s-gateway" $prefix)) "hosts" (list $ingress.host)) | nindent 8 }}
        - name: sessions
          secret: { secretName: {{ include "ringwatch.secretName" (list $ "sessions") }} }
        - name: token
          secret: { secretName: {{ include "ringwatch.secretName" (list $ "gatewayToken") }} }
{{- end }}
