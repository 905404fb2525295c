{{/* The fields that all pods share. Arguments: the root, and the component's values. */}}
{{- define "ringwatch.pod" -}}
{{- $root := index . 0 -}}
{{- $component := index . 1 -}}
priorityClassName: {{ $root.Values.priorityClass.name | default (include "ringwatch.globalName" $root) | quote }}
# Service links would add variables such as RINGWATCH_GATEWAY_PORT.
enableServiceLinks: false
terminationGracePeriodSeconds: 25
securityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- with $root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with $component.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $component.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The fields that all containers share. Arguments: the root, the component's values, and the app. */}}
{{- define "ringwatch.container" -}}
{{- $root := index . 0 -}}
{{- $image := $root.Values.image -}}
{{- $name := printf "ringwatch-%s:%s" (index . 2) ($image.tag | default $root.Chart.AppVersion) -}}
image: {{ list (trimSuffix "/" $image.registry) $name | compact | join "/" | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
resources: {{- toYaml (index . 1).resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The end of a container's variables. Arguments: the root, and the component's values. */}}
{{- define "ringwatch.extraEnv" -}}
{{- if (index . 0).Values.certificates.extraCaSecretName }}
- { name: NODE_EXTRA_CA_CERTS, value: /etc/ringwatch/extra-ca/ca.pem }
{{- end }}
{{- range $name, $value := (index . 1).env }}
- { name: {{ quote $name }}, value: {{ quote $value }} }
{{- end }}
{{- end }}

{{/* The spec of a PersistentVolumeClaim. Argument: a value `storage`. */}}
{{- define "ringwatch.claim" -}}
accessModes: [ReadWriteOnce]
resources: { requests: { storage: {{ .size }} } }
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}
