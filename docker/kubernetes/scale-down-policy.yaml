# tools/kubernetes-manifests.ts generates this file from docker/chart. Do not edit it.
# Stopping two brokers costs some partitions their quorum, and a disruption budget covers only evictions.
# Requires Kubernetes 1.30. docs/operations/kubernetes.md has the procedure.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ringwatch-scale-down
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [ringwatch-broker]
  # Scaling to 0 stops the whole cluster and removes no member. A Scale object omits a count of 0.
  matchConditions:
    - name: removes-brokers
      expression: >-
        object.spec.?replicas.orValue(0) > 0 &&
        object.spec.replicas < oldObject.spec.?replicas.orValue(0)
  variables:
    - name: removed
      expression: object.metadata.?annotations[?'ringwatch/removed-broker'].orValue('')
    - name: removedBefore
      expression: oldObject.metadata.?annotations[?'ringwatch/removed-broker'].orValue('')
  validations:
    - expression: object.spec.replicas == oldObject.spec.replicas - 1
      messageExpression: >-
        'cannot scale from ' + string(oldObject.spec.replicas) + ' to ' + string(object.spec.replicas) +
        ' brokers: partitions would lose their quorum; remove one broker at a time'
    # Without this rule, two quick steps would have the effect of one large step.
    - expression: variables.removed != '' && variables.removed != variables.removedBefore
      message: >-
        cannot scale down before the last pod's broker has left: run "ringwatch leave ID", then set replicas
        and the annotation ringwatch/removed-broker=ID in one patch
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ringwatch-scale-down
  labels:
    app.kubernetes.io/instance: ringwatch
    app.kubernetes.io/name: ringwatch
    app.kubernetes.io/version: 0.6.0
spec:
  policyName: ringwatch-scale-down
  validationActions: [Deny]
