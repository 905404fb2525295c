# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
# Denies each connection to a ringwatch pod that no other policy allows. Outgoing connections are not restricted.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ringwatch
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: ringwatch }
  policyTypes: [Ingress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ringwatch-broker
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      app.kubernetes.io/component: broker
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7103 }, { port: 7104 }]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: ringwatch
              app.kubernetes.io/component: broker
    - ports: [{ port: 7101 }, { port: 7102 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ringwatch-config-sync
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      app.kubernetes.io/component: config-sync
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7201 }, { port: 7202 }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: ringwatch }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ringwatch-gateway
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      ringwatch/role: gateway
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7301 }]
