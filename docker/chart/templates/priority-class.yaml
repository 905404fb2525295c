{{- if not .Values.priorityClass.name -}}
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ include "ringwatch.globalName" . }}
description: Keeps monitoring running when a node is short of resources
value: {{ int .Values.priorityClass.value }}
preemptionPolicy: Never
{{- end }}
