const NAMES = /^(?:KUBERNETES_SERVICE_|CONSUL_|(?:HTTPS?|NO|NODE_USE_ENV)_PROXY$|(?:https?|no)_proxy$)/;

/** The variables that locate the Kubernetes API in a pod, and those of Consul's clients and of proxies. */
export function discoveryVariables(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => NAMES.test(name)));
}
