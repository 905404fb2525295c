# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ringwatch-gateway
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  # Each gateway has its own Deployment. Replicas would share one certificate, and so mix their own metrics.
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      app.kubernetes.io/component: gateway
  template:
    metadata:
      labels:
        app.kubernetes.io/component: gateway
        app.kubernetes.io/instance: ringwatch
        app.kubernetes.io/name: ringwatch
        ringwatch/role: gateway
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
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: ringwatch
            ringwatch/role: gateway
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: ringwatch
            ringwatch/role: gateway
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: gateway
          image: "ringwatch-visualization-gateway:0.6.0"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 384Mi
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
            - { name: RINGWATCH_CERTIFICATES, value: /etc/ringwatch/certificates }
            - { name: RINGWATCH_SESSION_KEYS, value: /etc/ringwatch/sessions/session-keys.json }
            - name: RINGWATCH_BROKERS
              value: ringwatch-broker-0.ringwatch-broker:7102,ringwatch-broker-1.ringwatch-broker:7102,ringwatch-broker-2.ringwatch-broker:7102
            - { name: RINGWATCH_CONFIG_SYNC_URL, value: 'https://ringwatch-config-sync:7201' }
            - { name: RINGWATCH_CONFIG_SYNC_TOKEN_FILE, value: /etc/ringwatch/token/gateway.token }
            - { name: RINGWATCH_HTTPS, value: 'true' }
            - { name: RINGWATCH_LISTEN, value: '::' }
            - { name: RINGWATCH_ACCESS, value: /etc/ringwatch/access/access.json }
            - { name: RINGWATCH_CONSUL_URL, value: 'https://ringwatch-config-sync:7201' }
            - { name: RINGWATCH_CONFIG_SYNC_GRPC, value: 'ringwatch-config-sync:7202' }
            - { name: RINGWATCH_RECEIVERS, value: /etc/ringwatch/receivers/receivers.yml }
          ports:
            - { name: http, containerPort: 7301 }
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
            - { name: sessions, mountPath: /etc/ringwatch/sessions, readOnly: true }
            - { name: token, mountPath: /etc/ringwatch/token, readOnly: true }
      volumes:
        - name: data
          emptyDir: {}
        - name: access
          secret: { secretName: ringwatch-access }
        - name: receivers
          secret: { secretName: "ringwatch-receivers" }
        - name: certificates
          secret: { secretName: ringwatch-gateway }
        - name: sessions
          secret: { secretName: ringwatch-sessions }
        - name: token
          secret: { secretName: ringwatch-gateway-token }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ringwatch-gateway-2
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  # Each gateway has its own Deployment. Replicas would share one certificate, and so mix their own metrics.
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      app.kubernetes.io/component: gateway-2
  template:
    metadata:
      labels:
        app.kubernetes.io/component: gateway-2
        app.kubernetes.io/instance: ringwatch
        app.kubernetes.io/name: ringwatch
        ringwatch/role: gateway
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
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: ringwatch
            ringwatch/role: gateway
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: ringwatch
            ringwatch/role: gateway
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: gateway
          image: "ringwatch-visualization-gateway:0.6.0"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 384Mi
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
            - { name: RINGWATCH_CERTIFICATES, value: /etc/ringwatch/certificates }
            - { name: RINGWATCH_SESSION_KEYS, value: /etc/ringwatch/sessions/session-keys.json }
            - name: RINGWATCH_BROKERS
              value: ringwatch-broker-0.ringwatch-broker:7102,ringwatch-broker-1.ringwatch-broker:7102,ringwatch-broker-2.ringwatch-broker:7102
            - { name: RINGWATCH_CONFIG_SYNC_URL, value: 'https://ringwatch-config-sync:7201' }
            - { name: RINGWATCH_CONFIG_SYNC_TOKEN_FILE, value: /etc/ringwatch/token/gateway.token }
            - { name: RINGWATCH_HTTPS, value: 'true' }
            - { name: RINGWATCH_LISTEN, value: '::' }
            - { name: RINGWATCH_ACCESS, value: /etc/ringwatch/access/access.json }
            - { name: RINGWATCH_CONSUL_URL, value: 'https://ringwatch-config-sync:7201' }
            - { name: RINGWATCH_CONFIG_SYNC_GRPC, value: 'ringwatch-config-sync:7202' }
            - { name: RINGWATCH_RECEIVERS, value: /etc/ringwatch/receivers/receivers.yml }
          ports:
            - { name: http, containerPort: 7301 }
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
            - { name: sessions, mountPath: /etc/ringwatch/sessions, readOnly: true }
            - { name: token, mountPath: /etc/ringwatch/token, readOnly: true }
      volumes:
        - name: data
          emptyDir: {}
        - name: access
          secret: { secretName: ringwatch-access }
        - name: receivers
          secret: { secretName: "ringwatch-receivers" }
        - name: certificates
          secret: { secretName: ringwatch-gateway-2 }
        - name: sessions
          secret: { secretName: ringwatch-sessions }
        - name: token
          secret: { secretName: ringwatch-gateway-token }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ringwatch-gateway
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  # Only a gateway reports a lost quorum.
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      ringwatch/role: gateway
---
apiVersion: v1
kind: Service
metadata:
  name: ringwatch-gateway
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  selector:
    app.kubernetes.io/name: ringwatch
    ringwatch/role: gateway
  ports:
    - { name: http, port: 7301, appProtocol: https }
