{{- $ingress := .Values.ingress }}
{{- if $ingress.host -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: ringwatch-gateway
  namespace: {{ .Release.Namespace }}
  {{- with $ingress.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $ingress.host }}]
      {{- with $ingress.tlsSecretName }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $ingress.host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: ringwatch-gateway, port: { name: http } }
{{- end }}
