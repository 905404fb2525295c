# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
# For senders such as Prometheus and collectors. It routes only to ready brokers.
apiVersion: v1
kind: Service
metadata:
  name: ringwatch-ingest
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  selector:
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/component: broker
  ports:
    - { name: http, port: 7101 }
    - { name: grpc, port: 7102 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ringwatch-broker
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  serviceName: ringwatch-broker
  replicas: 3
  # No broker is ready until the cluster has formed, so an ordered start would never finish.
  # A scale-down is parallel too, so scale-down-policy.yaml limits it to one broker.
  podManagementPolicy: Parallel
  minReadySeconds: 15
  selector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      app.kubernetes.io/component: broker
  template:
    metadata:
      labels:
        app.kubernetes.io/component: broker
        app.kubernetes.io/instance: ringwatch
        app.kubernetes.io/name: ringwatch
    spec:
      # Service links would add variables such as RINGWATCH_GATEWAY_PORT.
      enableServiceLinks: false
      priorityClassName: "ringwatch"
      terminationGracePeriodSeconds: 30
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: broker
                  app.kubernetes.io/name: ringwatch
              topologyKey: kubernetes.io/hostname
            weight: 100
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: broker
            app.kubernetes.io/name: ringwatch
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      # After a failed sync the broker sends itself SIGKILL, which Linux ignores for process 1.
      shareProcessNamespace: true
      containers:
        - name: broker
          image: "ringwatch-broker:0.6.0"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 3Gi
            requests:
              cpu: "1"
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          # Proxies still send requests for a moment after the pod's deletion.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: RINGWATCH_ADVERTISE
              value: $(POD_NAME).ringwatch-broker
            - { name: RINGWATCH_BOOTSTRAP_EXPECT, value: '3' }
            # Kubernetes 1.35 and later copy this label from the pod's node.
            - name: RINGWATCH_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - name: RINGWATCH_MEMORY_BYTES
              valueFrom: { resourceFieldRef: { resource: requests.memory } }
            - name: RINGWATCH_CERTIFICATES
              value: /etc/ringwatch/certificates/$(POD_NAME)
            - { name: RINGWATCH_HTTPS, value: 'true' }
            - { name: RINGWATCH_LISTEN, value: '::' }
            - { name: RINGWATCH_ACCESS, value: /etc/ringwatch/access/access.json }
            - { name: RINGWATCH_CONSUL_URL, value: 'https://ringwatch-config-sync:7201' }
            - { name: RINGWATCH_CONFIG_SYNC_GRPC, value: 'ringwatch-config-sync:7202' }
            - { name: RINGWATCH_RECEIVERS, value: /etc/ringwatch/receivers/receivers.yml }
          ports:
            - { name: http, containerPort: 7101 }
            - { name: grpc, containerPort: 7102 }
            - { name: cluster, containerPort: 7103 }
            - { name: raft, containerPort: 7104 }
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /livez
              port: http
              scheme: HTTPS
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 5
          startupProbe:
            failureThreshold: 150
            httpGet:
              path: /livez
              port: http
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /var/lib/ringwatch }
            - { name: certificates, mountPath: /etc/ringwatch/certificates, readOnly: true }
            - { name: access, mountPath: /etc/ringwatch/access, readOnly: true }
            - { name: receivers, mountPath: /etc/ringwatch/receivers, readOnly: true }
      volumes:
        - name: access
          secret: { secretName: ringwatch-access }
        - name: receivers
          secret: { secretName: "ringwatch-receivers" }
        # One directory per pod. A subPath mount would not receive renewed certificates.
        - name: certificates
          projected:
            sources:
              - secret:
                  name: ringwatch-broker-0
                  items:
                    - { key: ca.pem, path: ringwatch-broker-0/ca.pem }
                    - { key: certificate.pem, path: ringwatch-broker-0/certificate.pem }
                    - { key: key.pem, path: ringwatch-broker-0/key.pem }
              - secret:
                  name: ringwatch-broker-1
                  items:
                    - { key: ca.pem, path: ringwatch-broker-1/ca.pem }
                    - { key: certificate.pem, path: ringwatch-broker-1/certificate.pem }
                    - { key: key.pem, path: ringwatch-broker-1/key.pem }
              - secret:
                  name: ringwatch-broker-2
                  items:
                    - { key: ca.pem, path: ringwatch-broker-2/ca.pem }
                    - { key: certificate.pem, path: ringwatch-broker-2/certificate.pem }
                    - { key: key.pem, path: ringwatch-broker-2/key.pem }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 40Gi } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ringwatch-broker
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  # Each partition needs two of its three voters.
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      app.kubernetes.io/component: broker
---
apiVersion: v1
kind: Service
metadata:
  name: ringwatch-broker
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  clusterIP: None
  # Brokers must resolve each other before they can become ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/component: broker
  ports:
    - { name: http, port: 7101 }
    - { name: grpc, port: 7102 }
    - { name: cluster, port: 7103 }
    - { name: raft, port: 7104 }
