{{- if and (eq .Values.certificates.source "cert-manager") (not .Values.certificates.issuer.name) -}}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: ringwatch
  namespace: {{ .Release.Namespace }}
spec:
  ca: { secretName: ringwatch-ca }
{{- end }}
