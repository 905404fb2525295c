# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ringwatch-scraper
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  # Two scrapers would store every sample twice.
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      app.kubernetes.io/component: scraper
  template:
    metadata:
      labels:
        app.kubernetes.io/component: scraper
        app.kubernetes.io/instance: ringwatch
        app.kubernetes.io/name: ringwatch
      annotations:
        ringwatch/config-digest: 071b35b114bc5527da011b5be3a47dae9ce96ec32a9c76d7373d29da9cc86bb1
    spec:
      # Service links would add variables such as RINGWATCH_GATEWAY_PORT.
      enableServiceLinks: false
      priorityClassName: "ringwatch"
      terminationGracePeriodSeconds: 25
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: "ringwatch-scraper"
      automountServiceAccountToken: true
      containers:
        - name: scraper
          image: "ringwatch-agent:0.6.0"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          env:
            - { name: RINGWATCH_HOST_ID, value: ringwatch-scraper }
            - { name: RINGWATCH_PROMETHEUS_CONFIG, value: /etc/ringwatch/scraper/prometheus.yml }
            # Every agent also reports its own machine, which the node's agent measures already.
            - { name: RINGWATCH_ALIASES, value: 'off' }
            - { name: RINGWATCH_INTERVAL_MS, value: '10000' }
            - { name: RINGWATCH_DISABLE_SOURCE, value: 'tcp-states,temperatures,cgroups,processes,links,kernel-details' }
            - { name: RINGWATCH_LISTEN, value: 127.0.0.1 }
            - { name: RINGWATCH_TOKEN_FILE, value: /etc/ringwatch/agent/agent.token }
            - { name: RINGWATCH_AUTHORITY, value: /etc/ringwatch/agent/ca.pem }
            - name: RINGWATCH_BROKERS
              value: ringwatch-broker-0.ringwatch-broker:7102,ringwatch-broker-1.ringwatch-broker:7102,ringwatch-broker-2.ringwatch-broker:7102
          livenessProbe:
            exec:
              command:
              - node
              - healthcheck.mjs
            initialDelaySeconds: 20
            periodSeconds: 60
            timeoutSeconds: 10
          volumeMounts:
            - { name: data, mountPath: /var/lib/ringwatch }
            - { name: credentials, mountPath: /etc/ringwatch/agent, readOnly: true }
            - { name: config, mountPath: /etc/ringwatch/scraper, readOnly: true }
      volumes:
        # The buffer survives a restart of the container, but not the deletion of the pod.
        - name: data
          emptyDir: {}
        - name: credentials
          secret: { secretName: ringwatch-agent }
        - name: config
          configMap: { name: ringwatch-scraper }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: ringwatch-scraper
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
data:
  prometheus.yml: |
    global:
      scrape_interval: 30s
    scrape_configs:
      - job_name: kubernetes-pods
        # An exporter such as kube-state-metrics describes other pods, so its labels take precedence.
        honor_labels: true
        kubernetes_sd_configs:
          - role: pod
        relabel_configs:
          - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape]
            regex: 'true'
            action: keep
          - source_labels: [__meta_kubernetes_pod_phase]
            regex: Pending|Succeeded|Failed
            action: drop
          - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scheme]
            regex: (https?)
            target_label: __scheme__
          - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path]
            regex: (/.*)
            target_label: __metrics_path__
          - source_labels: [__address__, __meta_kubernetes_pod_annotation_prometheus_io_port]
            regex: '(\[.+\]|[^:]+)(?::\d+)?;(\d+)'
            replacement: $1:$2
            target_label: __address__
          - source_labels: [__meta_kubernetes_namespace]
            target_label: namespace
          - source_labels: [__meta_kubernetes_pod_name]
            target_label: pod
      - job_name: kubernetes-services
        # An exporter such as kube-state-metrics describes other pods, so its labels take precedence.
        honor_labels: true
        kubernetes_sd_configs:
          - role: endpointslice
        relabel_configs:
          - source_labels: [__meta_kubernetes_service_annotation_prometheus_io_scrape]
            regex: 'true'
            action: keep
          - source_labels: [__meta_kubernetes_pod_phase]
            regex: Pending|Succeeded|Failed
            action: drop
          - source_labels: [__meta_kubernetes_service_annotation_prometheus_io_scheme]
            regex: (https?)
            target_label: __scheme__
          - source_labels: [__meta_kubernetes_service_annotation_prometheus_io_path]
            regex: (/.*)
            target_label: __metrics_path__
          - source_labels: [__address__, __meta_kubernetes_service_annotation_prometheus_io_port]
            regex: '(\[.+\]|[^:]+)(?::\d+)?;(\d+)'
            replacement: $1:$2
            target_label: __address__
          - source_labels: [__meta_kubernetes_namespace]
            target_label: namespace
          - source_labels: [__meta_kubernetes_pod_name]
            target_label: pod
          - source_labels: [__meta_kubernetes_service_name]
            target_label: service
      - job_name: cadvisor
        scheme: https
        metrics_path: /metrics/cadvisor
        authorization:
          credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token
        tls_config:
          ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
          insecure_skip_verify: false
        kubernetes_sd_configs:
          - role: node
        relabel_configs:
          - source_labels: [__meta_kubernetes_node_name]
            target_label: node
      - job_name: kubelet
        scheme: https
        metrics_path: /metrics
        authorization:
          credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token
        tls_config:
          ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
          insecure_skip_verify: false
        kubernetes_sd_configs:
          - role: node
        relabel_configs:
          - source_labels: [__meta_kubernetes_node_name]
            target_label: node
