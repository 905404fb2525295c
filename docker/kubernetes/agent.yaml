# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: ringwatch-agent
  # The hostPath mount needs the Pod Security level privileged, which the servers should not have.
  namespace: ringwatch-agent
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: ringwatch
      app.kubernetes.io/component: agent
  template:
    metadata:
      labels:
        app.kubernetes.io/component: agent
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
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - operator: Exists
      dnsConfig:
        searches:
        - ringwatch.svc.cluster.local
      containers:
        - name: agent
          image: "ringwatch-agent:0.6.0"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 20m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          command: [node, main.js, --host-root, /host]
          env:
            - name: RINGWATCH_HOST_ID
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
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
            - { name: host, mountPath: /host, readOnly: true, mountPropagation: HostToContainer }
      volumes:
        # The buffer survives a restart of the container, but not the deletion of the pod.
        - name: data
          emptyDir: {}
        - name: credentials
          secret: { secretName: ringwatch-agent }
        - name: host
          hostPath: { path: /, type: Directory }
