/** The variables that locate the Kubernetes API in a pod, and those of Consul's clients. */
export function discoveryVariables(): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(process.env).filter(([name]) => /^(?:KUBERNETES_SERVICE|CONSUL)_/.test(name)),
  );
}
