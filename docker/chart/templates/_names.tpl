{{/* The name of a cluster-scoped object, which must differ between releases. */}}
{{- define "ringwatch.globalName" -}}
{{ ternary "ringwatch" (printf "ringwatch-%s" .Release.Namespace) (eq .Release.Namespace "ringwatch") }}
{{- end }}

{{- define "ringwatch.agentNamespace" -}}
{{ .Values.agent.namespace | default (printf "%s-agent" .Release.Namespace) }}
{{- end }}

{{/* The labels of a component's pods. Selectors are immutable, so these labels must never change. */}}
{{- define "ringwatch.labels" -}}
app.kubernetes.io/name: ringwatch
app.kubernetes.io/component: {{ . }}
{{- end }}

{{/* The labels that the pods of all gateways share. */}}
{{- define "ringwatch.gatewayLabels" -}}
app.kubernetes.io/name: ringwatch
ringwatch/role: gateway
{{- end }}

{{/* Clients learn of further brokers from the first three, so scaling restarts no client. */}}
{{- define "ringwatch.brokers" -}}
ringwatch-broker-0.ringwatch-broker:7102,ringwatch-broker-1.ringwatch-broker:7102,ringwatch-broker-2.ringwatch-broker:7102
{{- end }}
