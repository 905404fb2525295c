apiVersion: v2
name: ringwatch
description: A distributed monitoring system with durable ingest, PromQL, alerts and dashboards
type: application
# tools/kubernetes-manifests.ts copies both versions from the workspace.
version: 0.6.0
appVersion: 0.6.0
kubeVersion: '>=1.30.0-0'
