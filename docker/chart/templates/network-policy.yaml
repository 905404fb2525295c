{{- if .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
{{- $brokers := include "ringwatch.labels" "broker" -}}
# Denies each connection to a ringwatch pod that no other policy allows. Outgoing connections are not restricted.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ringwatch
  namespace: {{ .Release.Namespace }}
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: ringwatch }
  policyTypes: [Ingress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ringwatch-broker
  namespace: {{ .Release.Namespace }}
spec:
  podSelector:
    matchLabels: {{- $brokers | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7103 }, { port: 7104 }]
      from:
        - podSelector:
            matchLabels: {{- $brokers | nindent 14 }}
    - ports: [{ port: 7101 }, { port: 7102 }]
      {{- with $policy.senders }}
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: ringwatch }
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: {{ include "ringwatch.agentNamespace" $ }} }
          podSelector:
            matchLabels: {{- include "ringwatch.labels" "agent" | nindent 14 }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ringwatch-config-sync
  namespace: {{ .Release.Namespace }}
spec:
  podSelector:
    matchLabels: {{- include "ringwatch.labels" "config-sync" | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7201 }, { port: 7202 }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: ringwatch }
        {{- with $policy.configClients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ringwatch-gateway
  namespace: {{ .Release.Namespace }}
spec:
  podSelector:
    matchLabels: {{- include "ringwatch.gatewayLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7301 }]
      {{- with $policy.readers }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
