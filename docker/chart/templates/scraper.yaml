{{- if .Values.scraper.enabled }}
{{- $labels := include "ringwatch.labels" "scraper" -}}
{{- $config := include "ringwatch.prometheusConfig" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: ringwatch-scraper
  namespace: {{ .Release.Namespace }}
data:
  prometheus.yml: | {{- $config | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ringwatch-scraper
  namespace: {{ .Release.Namespace }}
spec:
  # Two scrapers would store every sample twice.
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        # The agent does not watch its file, so a change replaces the pod.
        ringwatch/config-digest: {{ sha256sum $config | quote }}
    spec:
      {{- include "ringwatch.pod" (list . .Values.scraper) | nindent 6 }}
      serviceAccountName: ringwatch-scraper
      containers:
        - name: scraper
          {{- include "ringwatch.container" (list . .Values.scraper "agent") | nindent 10 }}
          env:
            - { name: RINGWATCH_HOST_ID, value: ringwatch-scraper }
            - { name: RINGWATCH_PROMETHEUS_CONFIG, value: /etc/ringwatch/scraper/prometheus.yml }
            # Every agent also reports its own machine, which the node's agent measures already.
            - { name: RINGWATCH_ALIASES, value: 'off' }
            - { name: RINGWATCH_INTERVAL_MS, value: '10000' }
            - { name: RINGWATCH_DISABLE_SOURCE, value: 'tcp-states,temperatures,cgroups,processes,links,kernel-details' }
            {{- include "ringwatch.agentEnv" . | nindent 12 }}
            {{- include "ringwatch.extraEnv" (list . .Values.scraper) | indent 12 }}
          {{- include "ringwatch.agentProbe" . | nindent 10 }}
          volumeMounts:
            {{- include "ringwatch.agentMounts" . | nindent 12 }}
            - { name: config, mountPath: /etc/ringwatch/scraper, readOnly: true }
            {{- include "ringwatch.extraCaMount" . | indent 12 }}
      volumes:
        {{- include "ringwatch.agentVolumes" . | nindent 8 }}
        - name: config
          configMap: { name: ringwatch-scraper }
        {{- include "ringwatch.extraCaVolume" . | indent 8 }}
{{- end }}
