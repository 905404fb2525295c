# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ringwatch-scraper
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
