# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ringwatch-config-sync
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  serviceName: ringwatch-config-sync
  # The embedded configuration store is not replicated.
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      app.kubernetes.io/component: config-sync
  template:
    metadata:
      labels:
        app.kubernetes.io/component: config-sync
        app.kubernetes.io/instance: ringwatch
        app.kubernetes.io/name: ringwatch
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
      automountServiceAccountToken: false
      containers:
        - name: config-sync
          image: "ringwatch-config-sync:0.6.0"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 192Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          env:
            - { name: RINGWATCH_CERTIFICATES, value: /etc/ringwatch/certificates }
            - name: RINGWATCH_BROKERS
              value: ringwatch-broker-0.ringwatch-broker:7102,ringwatch-broker-1.ringwatch-broker:7102,ringwatch-broker-2.ringwatch-broker:7102
            - { name: RINGWATCH_HTTPS, value: 'true' }
            - { name: RINGWATCH_LISTEN, value: '::' }
            - { name: RINGWATCH_ACCESS, value: /etc/ringwatch/access/access.json }
          ports:
            - { name: http, containerPort: 7201 }
            - { name: grpc, containerPort: 7202 }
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
      volumes:
        - name: access
          secret: { secretName: ringwatch-access }
        - name: certificates
          secret: { secretName: ringwatch-config-sync }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
---
apiVersion: v1
kind: Service
metadata:
  name: ringwatch-config-sync
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/component: config-sync
  ports:
    - { name: http, port: 7201 }
    - { name: grpc, port: 7202 }
