{{- if .Values.agent.enabled }}
{{- $labels := include "ringwatch.labels" "agent" -}}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: ringwatch-agent
  # The hostPath mount needs the Pod Security level privileged, which the servers should not have.
  namespace: {{ include "ringwatch.agentNamespace" . }}
spec:
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "ringwatch.pod" (list . .Values.agent) | nindent 6 }}
      automountServiceAccountToken: false
      # Brokers advertise names that are relative to their namespace.
      dnsConfig:
        searches: [{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}]
      containers:
        - name: agent
          {{- include "ringwatch.container" (list . .Values.agent "agent") | nindent 10 }}
          command: [node, main.js, --host-root, /host]
          env:
            - name: RINGWATCH_HOST_ID
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            {{- include "ringwatch.agentEnv" . | nindent 12 }}
            {{- range $name, $value := .Values.agent.env }}
            - { name: {{ quote $name }}, value: {{ quote $value }} }
            {{- end }}
          {{- include "ringwatch.agentProbe" . | nindent 10 }}
          volumeMounts:
            {{- include "ringwatch.agentMounts" . | nindent 12 }}
            - { name: host, mountPath: /host, readOnly: true, mountPropagation: HostToContainer }
      volumes:
        {{- include "ringwatch.agentVolumes" . | nindent 8 }}
        - name: host
          hostPath: { path: /, type: Directory }
{{- end }}
