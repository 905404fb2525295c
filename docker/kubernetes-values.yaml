# The chart's values for the plain manifests. After a change, run `node tools/kubernetes-manifests.ts`.
#
# The manifests need no cert-manager, and fit every cluster that runs those of an earlier release.
certificates:
  source: secrets
broker:
  nodeSpread: preferred
backup:
  enabled: true
