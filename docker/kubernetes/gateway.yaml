apiVersion: v1
kind: Service
metadata:
  name: ringwatch-gateway
spec:
  selector: { app.kubernetes.io/name: ringwatch, app.kubernetes.io/component: gateway }
  ports:
    - { name: http, port: 7301 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ringwatch-gateway
spec:
  # Replicas would share one certificate, and so mix their own metrics.
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: ringwatch, app.kubernetes.io/component: gateway }
  template:
    metadata:
      labels: { app.kubernetes.io/name: ringwatch, app.kubernetes.io/component: gateway }
    spec:
      automountServiceAccountToken: false
      # Service links would add variables such as RINGWATCH_GATEWAY_PORT.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 25
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: gateway
          image: ringwatch-visualization-gateway
          env:
            - name: RINGWATCH_CERTIFICATES
              value: /etc/ringwatch/certificates
            - name: RINGWATCH_HTTPS
              value: 'true'
            - name: RINGWATCH_ACCESS
              value: /etc/ringwatch/access/access.json
            - name: RINGWATCH_SESSION_KEYS
              value: /etc/ringwatch/sessions/session-keys.json
            - name: RINGWATCH_BROKERS
              value: ringwatch-broker-0.ringwatch-broker:7102,ringwatch-broker-1.ringwatch-broker:7102,ringwatch-broker-2.ringwatch-broker:7102
            - name: RINGWATCH_CONSUL_URL
              value: https://ringwatch-config-sync:7201
            - name: RINGWATCH_CONFIG_SYNC_GRPC
              value: ringwatch-config-sync:7202
            - name: RINGWATCH_CONFIG_SYNC_URL
              value: https://ringwatch-config-sync:7201
          ports:
            - { name: http, containerPort: 7301 }
          startupProbe:
            httpGet: { path: /livez, port: http, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /livez, port: http, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http, scheme: HTTPS }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 250m, memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/ringwatch }
            - { name: certificates, mountPath: /etc/ringwatch/certificates, readOnly: true }
            - { name: access, mountPath: /etc/ringwatch/access, readOnly: true }
            - { name: sessions, mountPath: /etc/ringwatch/sessions, readOnly: true }
      volumes:
        - name: data
          emptyDir: {}
        - name: access
          secret: { secretName: ringwatch-access }
        - name: certificates
          secret: { secretName: ringwatch-gateway }
        - name: sessions
          secret: { secretName: ringwatch-sessions }
