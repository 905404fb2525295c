# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
description: Keeps monitoring running when a node is short of resources
value: 1000000
preemptionPolicy: Never
