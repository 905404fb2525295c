{{- $allGateways := include "ringwatch.gatewayLabels" . -}}
{{- $gateway := .Values.gateway -}}
{{- $ingress := .Values.ingress -}}
apiVersion: v1
kind: Service
metadata:
  name: ringwatch-gateway
  namespace: {{ .Release.Namespace }}
spec:
  selector: {{- $allGateways | nindent 4 }}
  ports:
    - { name: http, port: 7301, appProtocol: https }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ringwatch-gateway
  namespace: {{ .Release.Namespace }}
spec:
  # Only a gateway reports a lost quorum.
  maxUnavailable: 1
  selector:
    matchLabels: {{- $allGateways | nindent 6 }}
{{- range $i := until (int $gateway.replicas) }}
{{- $component := ternary "gateway" (printf "gateway-%d" (add1 $i)) (eq $i 0) }}
{{- $name := printf "ringwatch-%s" $component }}
{{- $labels := include "ringwatch.labels" $component }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
spec:
  # Each gateway has its own Deployment. Replicas would share one certificate, and so mix their own metrics.
  replicas: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $labels | nindent 8 }}
        ringwatch/role: gateway
    spec:
      {{- include "ringwatch.pod" (list $ $gateway) | nindent 6 }}
      automountServiceAccountToken: false
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $allGateways | nindent 14 }}
        {{- end }}
      containers:
        - name: gateway
          {{- include "ringwatch.container" (list $ $gateway "visualization-gateway") | nindent 10 }}
          env:
            - { name: RINGWATCH_CERTIFICATES, value: /etc/ringwatch/certificates }
            - { name: RINGWATCH_SESSION_KEYS, value: /etc/ringwatch/sessions/session-keys.json }
            - name: RINGWATCH_BROKERS
              value: {{ include "ringwatch.brokers" $ }}
            - { name: RINGWATCH_CONFIG_SYNC_URL, value: 'https://ringwatch-config-sync:7201' }
            - { name: RINGWATCH_CONFIG_SYNC_TOKEN_FILE, value: /etc/ringwatch/token/gateway.token }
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
          {{- include "ringwatch.serverProbes" $ | nindent 10 }}
          volumeMounts:
            {{- include "ringwatch.serverMounts" (list $ "gateway") | nindent 12 }}
            - { name: sessions, mountPath: /etc/ringwatch/sessions, readOnly: true }
            - { name: token, mountPath: /etc/ringwatch/token, readOnly: true }
      volumes:
        - name: data
          emptyDir: {}
        {{- include "ringwatch.serverVolumes" (list $ "gateway") | nindent 8 }}
        {{- include "ringwatch.certificateVolume" (dict "root" $ "role" "gateway" "name" $name "secretName" $name "services" (list "ringwatch-gateway") "hosts" (list $ingress.host)) | nindent 8 }}
        - name: sessions
          secret: { secretName: ringwatch-sessions }
        - name: token
          secret: { secretName: ringwatch-gateway-token }
{{- end }}
