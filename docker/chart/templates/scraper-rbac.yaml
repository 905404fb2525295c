{{- define "ringwatch.discoveryRules" -}}
- { apiGroups: [''], resources: [pods, services], verbs: [list, watch] }
- { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
{{- end }}

{{- if .Values.scraper.enabled }}
{{- $scraper := .Values.scraper }}
{{- $name := printf "%s-scraper" (include "ringwatch.globalName" .) -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ringwatch-scraper
  namespace: {{ .Release.Namespace }}
{{- if or (not $scraper.namespaces) $scraper.kubelets.enabled $scraper.extraRules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
rules:
  {{- if not $scraper.namespaces }}
  {{- include "ringwatch.discoveryRules" . | nindent 2 }}
  {{- end }}
  {{- if $scraper.kubelets.enabled }}
  - { apiGroups: [''], resources: [nodes], verbs: [list, watch] }
  # nodes/proxy would also allow commands in containers, so the scraper connects to the kubelets directly.
  - { apiGroups: [''], resources: [nodes/metrics], verbs: [get] }
  {{- end }}
  {{- with $scraper.extraRules }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: ringwatch-scraper, namespace: {{ .Release.Namespace }} }
{{- end }}
{{- range $scraper.namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ quote . }}
rules: {{- include "ringwatch.discoveryRules" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ quote . }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: ringwatch-scraper, namespace: {{ $.Release.Namespace }} }
{{- end }}
{{- end }}
