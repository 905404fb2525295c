/** `kubernetes_sd_configs`: watches the collections of a role in one namespace, and derives its targets. */
import { formatHostPort, toFault } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { WHOLE_SOURCE, type DiscoveryContext } from '../discovery/polling.ts';
import { readSecret, type HttpSettings, type Secret } from '../http-client.ts';
import { listWatchedKinds, type Derivation } from './derive-targets.ts';
import type { Kind } from './objects.ts';
import { ResourceWatch } from './resource-watch.ts';
import { TargetCache } from './target-cache.ts';

export { ROLES } from './derive-targets.ts';

export interface KubernetesDiscovery extends Derivation {
  readonly kind: 'kubernetes';
  /** Empty inside a cluster, where the pod's service account applies. */
  readonly url: string;
  readonly http: HttpSettings;
  /** A name, {@link OWN_NAMESPACE}, or empty for all namespaces. */
  readonly namespace: Secret;
}

const RESOURCES: Readonly<Record<Kind, { readonly api: string; readonly plural: string }>> = {
  node: { api: 'api/v1', plural: 'nodes' },
  pod: { api: 'api/v1', plural: 'pods' },
  service: { api: 'api/v1', plural: 'services' },
  ingress: { api: 'apis/networking.k8s.io/v1', plural: 'ingresses' },
  endpoints: { api: 'api/v1', plural: 'endpoints' },
  endpointslice: { api: 'apis/discovery.k8s.io/v1', plural: 'endpointslices' },
  namespace: { api: 'api/v1', plural: 'namespaces' },
  replicaset: { api: 'apis/apps/v1', plural: 'replicasets' },
  job: { api: 'apis/batch/v1', plural: 'jobs' },
};

const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
export const OWN_NAMESPACE = { file: `${SERVICE_ACCOUNT}/namespace` };
/** Changes are batched, because each update passes over all targets. The delay grows with their number. */
const UPDATE_MS = { min: 500, perTarget: 5, max: 15_000 };

/** @throws if the configuration needs a service account, and the process has none. */
export async function discoverKubernetes(
  config: KubernetesDiscovery,
  context: DiscoveryContext,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  const { clock, signal } = context;
  const server = config.url === '' ? inCluster(env) : config;
  if (server === undefined) throw new Error('the agent does not run in a pod; set api_server');
  const { url, http } = server;
  const namespace = await readSecret(config.namespace);
  const watches = new Map<Kind, ResourceWatch>();
  const cache = new TargetCache(config, (kind) => watches.get(kind)?.objects);
  let targets: readonly Labels[] | undefined;
  let cancelUpdate: (() => void) | undefined;
  const update = (): void => {
    cancelUpdate = undefined;
    const all = [...watches.values()];
    const problems = all.flatMap(({ problem }) => problem ?? []);
    try {
      // A target without its service or pod would get other labels.
      if (all.every(({ objects }) => objects !== undefined)) targets = cache.listTargets();
    } catch (error) {
      problems.push(`cannot read a Kubernetes ${config.role}: ${toFault(error).detail}`);
    }
    if (targets !== undefined) context.onChange({ targets, problems });
    else if (problems.length > 0) context.onChange({ targets: [], problems, unanswered: [WHOLE_SOURCE] });
  };
  const onChange = (): void => {
    cancelUpdate ??= clock.after(
      Math.min(UPDATE_MS.min + (targets?.length ?? 0) * UPDATE_MS.perTarget, UPDATE_MS.max),
      update,
    );
  };
  for (const kind of listWatchedKinds(config)) {
    const path = collectionPath(kind, namespace, config);
    watches.set(kind, new ResourceWatch({ url: url + path, http, clock, signal, onChange }));
  }
  await Promise.all([...watches.values()].map((watch) => watch.run()));
  cancelUpdate?.();
}

/** Returns the API server and the service account of this pod, or undefined outside a pod. */
export function inCluster(env: NodeJS.ProcessEnv): Pick<KubernetesDiscovery, 'url' | 'http'> | undefined {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = env;
  if (!host || !port) return undefined;
  const authorization = { type: 'Bearer', credentials: { file: `${SERVICE_ACCOUNT}/token` } };
  return {
    url: `https://${formatHostPort(host, port)}`,
    http: { authorization, tls: { ca: { file: `${SERVICE_ACCOUNT}/ca.crt` } } },
  };
}

function collectionPath(kind: Kind, namespace: string, { selectors }: KubernetesDiscovery): string {
  const { api, plural } = RESOURCES[kind];
  const { label = '', field = '' } = selectors.find(({ role }) => role === kind) ?? {};
  const query = new URLSearchParams({ labelSelector: label, fieldSelector: field });
  if (kind === 'namespace' && namespace !== '') query.set('fieldSelector', `metadata.name=${namespace}`);
  const isClusterWide = kind === 'node' || kind === 'namespace' || namespace === '';
  const scope = isClusterWide ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  return `/${api}${scope}/${plural}?${query.toString()}`;
}
