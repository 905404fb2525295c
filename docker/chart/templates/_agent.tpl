{{/* The parts that the nodes' agents and the scraper share. */}}

{{- define "ringwatch.agentEnv" -}}
- { name: RINGWATCH_LISTEN, value: 127.0.0.1 }
- { name: RINGWATCH_TOKEN_FILE, value: /etc/ringwatch/agent/agent.token }
- { name: RINGWATCH_AUTHORITY, value: /etc/ringwatch/agent/ca.pem }
- name: RINGWATCH_BROKERS
  value: {{ include "ringwatch.brokers" . }}
{{- end }}

{{- define "ringwatch.agentProbe" -}}
# The kubelet cannot reach a loopback listener with httpGet.
livenessProbe:
  exec: { command: [node, healthcheck.mjs] }
  initialDelaySeconds: 20
  periodSeconds: 60
  timeoutSeconds: 10
{{- end }}

{{- define "ringwatch.agentMounts" -}}
- { name: data, mountPath: /var/lib/ringwatch }
- { name: credentials, mountPath: /etc/ringwatch/agent, readOnly: true }
{{- end }}

{{- define "ringwatch.agentVolumes" -}}
# The buffer survives a restart of the container, but not the deletion of the pod.
- name: data
  emptyDir: {}
- name: credentials
  secret: { secretName: ringwatch-agent }
{{- end }}
