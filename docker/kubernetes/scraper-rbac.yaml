# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ringwatch-scraper
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
rules:
  - { apiGroups: [''], resources: [pods, services], verbs: [list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
  - { apiGroups: [''], resources: [nodes], verbs: [list, watch] }
  # nodes/proxy would also allow commands in containers, so the scraper connects to the kubelets directly.
  - { apiGroups: [''], resources: [nodes/metrics], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ringwatch-scraper
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ringwatch-scraper }
subjects:
  - { kind: ServiceAccount, name: ringwatch-scraper, namespace: ringwatch }
