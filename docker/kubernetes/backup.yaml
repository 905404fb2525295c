# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: ringwatch-backup
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  schedule: "15 2 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A retry reuses the blocks that were copied.
      backoffLimit: 2
      template:
        metadata:
          labels:
            app.kubernetes.io/component: backup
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
          restartPolicy: Never
          containers:
            - name: backup
              image: "ringwatch-broker:0.6.0"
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
              command:
                - ringwatch
                - store
                - backup
                - --incremental
                - "/var/lib/ringwatch/backup"
                - --keep=14
                - --expect-every=1d
                - --config-sync=ringwatch-config-sync:7201
              env:
                - { name: RINGWATCH_BROKER, value: 'https://ringwatch-ingest:7101' }
                - { name: RINGWATCH_CERTIFICATES, value: /etc/ringwatch/certificates }
                - { name: RINGWATCH_TOKEN_FILE, value: /etc/ringwatch/token/jobs.token }
              volumeMounts:
                - { name: certificates, mountPath: /etc/ringwatch/certificates, readOnly: true }
                - { name: token, mountPath: /etc/ringwatch/token, readOnly: true }
                - { name: tmp, mountPath: /tmp }
                - { name: data, mountPath: /var/lib/ringwatch }
          volumes:
            - name: certificates
              secret: { secretName: ringwatch-jobs }
            - name: token
              secret: { secretName: ringwatch-jobs-token }
            - name: tmp
              emptyDir: {}
            - name: data
              persistentVolumeClaim: { claimName: ringwatch-backup }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: ringwatch-backup
  namespace: ringwatch
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 40Gi } }
