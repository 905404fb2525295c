{{/* The parts of the jobs that run the CLI, which the broker's image contains. */}}

{{- define "ringwatch.operatorEnv" -}}
- { name: RINGWATCH_BROKER, value: 'https://ringwatch-ingest:7101' }
- { name: RINGWATCH_CERTIFICATES, value: /etc/ringwatch/certificates }
- { name: RINGWATCH_TOKEN_FILE, value: /etc/ringwatch/token/jobs.token }
{{- end }}

{{- define "ringwatch.operatorMounts" -}}
- { name: certificates, mountPath: /etc/ringwatch/certificates, readOnly: true }
- { name: token, mountPath: /etc/ringwatch/token, readOnly: true }
- { name: tmp, mountPath: /tmp }
{{- include "ringwatch.extraCaMount" . }}
{{- end }}

{{- define "ringwatch.operatorVolumes" -}}
{{ include "ringwatch.certificateVolume" (dict "root" . "role" "operator" "name" "jobs" "secretName" "ringwatch-jobs") }}
- name: token
  secret: { secretName: ringwatch-jobs-token }
- name: tmp
  emptyDir: {}
{{- include "ringwatch.extraCaVolume" . }}
{{- end }}
