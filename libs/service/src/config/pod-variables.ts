/** The variables in which Kubernetes gives a pod the address of its API. */
export function podVariables(): NodeJS.ProcessEnv {
  const { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT } = process.env;
  return { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT };
}
