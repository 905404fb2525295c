# Three brokers, config-sync, a gateway and an agent on every node, with TLS and tokens.
# docs/operations/containers.md creates the Secrets and sets the image names.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ringwatch
resources:
  - broker.yaml
  - scale-down-policy.yaml
  - config-sync.yaml
  - gateway.yaml
  - agent.yaml
