/** `kubernetes_sd_configs`: watches the collections of a role in one namespace, and derives its targets. */
import { toFault } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { WHOLE_SOURCE, type DiscoveryContext } from '../discovery/polling.ts';
import { readSecret, type HttpSettings, type Secret } from '../http-client.ts';
import { joinHostPort } from '../target.ts';
import { endpointsTargets, sliceTargets, withoutSecondarySlices } from './endpoint-targets.ts';
import { ingressTargets, nodeTargets, objectLabels, podTargets, serviceTargets } from './object-targets.ts';
import type { KubernetesObject, Lookup, ObjectsByRole, Role } from './objects.ts';
import { keyOfObject, ResourceWatch } from './resource-watch.ts';

export interface KubernetesDiscovery {
  readonly kind: 'kubernetes';
  readonly role: Role;
  /** Empty inside a cluster, where the pod's service account applies. */
  readonly url: string;
  readonly http: HttpSettings;
  /** A name, {@link OWN_NAMESPACE}, or empty for all namespaces. */
  readonly namespace: Secret;
  readonly attachesNodes: boolean;
  readonly selectors: readonly { readonly role: Role; readonly label: string; readonly field: string }[];
}

interface Resource<T> {
  readonly api: string;
  readonly plural: string;
  readonly joins?: readonly Role[];
  readonly select?: (objects: T[], lookup: Lookup) => T[];
  readonly targetsOf: (object: T, lookup: Lookup) => Labels[];
}

const RESOURCES: { readonly [R in Role]: Resource<ObjectsByRole[R]> } = {
  node: { api: 'api/v1', plural: 'nodes', targetsOf: nodeTargets },
  pod: { api: 'api/v1', plural: 'pods', targetsOf: podTargets },
  service: { api: 'api/v1', plural: 'services', targetsOf: serviceTargets },
  ingress: { api: 'apis/networking.k8s.io/v1', plural: 'ingresses', targetsOf: ingressTargets },
  endpoints: { api: 'api/v1', plural: 'endpoints', joins: ['service', 'pod'], targetsOf: endpointsTargets },
  endpointslice: {
    api: 'apis/discovery.k8s.io/v1',
    plural: 'endpointslices',
    joins: ['service', 'pod'],
    select: withoutSecondarySlices,
    targetsOf: sliceTargets,
  },
};
export const ROLES = Object.keys(RESOURCES) as readonly Role[];

const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
export const OWN_NAMESPACE = { file: `${SERVICE_ACCOUNT}/namespace` };
/** Changes are batched, because each update derives all targets. The delay grows with their number. */
const UPDATE_MS = { min: 500, perTarget: 5, max: 15_000 };

type Watches = ReadonlyMap<Role, ResourceWatch>;

/** The roles of the objects that a role reads. */
export function watchedRoles(role: Role, attachesNodes: boolean): Role[] {
  return [...new Set([role, ...(RESOURCES[role].joins ?? []), attachesNodes ? 'node' : role])];
}

/** @throws if the configuration needs a service account, and the process has none. */
export async function discoverKubernetes(
  config: KubernetesDiscovery,
  context: DiscoveryContext,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  const { clock, signal } = context;
  const { url, http } = config.url === '' ? inCluster(env) : config;
  const namespace = await readSecret(config.namespace);
  const watches = new Map<Role, ResourceWatch>();
  let targets: readonly Labels[] | undefined;
  let cancelUpdate: (() => void) | undefined;
  const update = (): void => {
    cancelUpdate = undefined;
    const all = [...watches.values()];
    const problems = all.flatMap(({ problem }) => problem ?? []);
    try {
      // A target without its service or pod would get other labels.
      if (all.every(({ objects }) => objects !== undefined)) targets = deriveTargets(config.role, watches);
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
  for (const role of watchedRoles(config.role, config.attachesNodes)) {
    const path = collectionPath(role, namespace, config);
    watches.set(role, new ResourceWatch({ url: url + path, http, clock, signal, onChange }));
  }
  await Promise.all([...watches.values()].map((watch) => watch.run()));
  cancelUpdate?.();
}

function inCluster(env: NodeJS.ProcessEnv): Pick<KubernetesDiscovery, 'url' | 'http'> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = env;
  if (!host || !port) throw new Error('the agent does not run in a pod; set api_server');
  const authorization = { type: 'Bearer', credentials: { file: `${SERVICE_ACCOUNT}/token` } };
  return {
    url: `https://${joinHostPort(host, port)}`,
    http: { authorization, tls: { ca: { file: `${SERVICE_ACCOUNT}/ca.crt` } } },
  };
}

function collectionPath(role: Role, namespace: string, { selectors }: KubernetesDiscovery): string {
  const { api, plural } = RESOURCES[role];
  const { label = '', field = '' } = selectors.find((selector) => selector.role === role) ?? {};
  const query = new URLSearchParams({ labelSelector: label, fieldSelector: field }).toString();
  if (role === 'node' || namespace === '') return `/${api}/${plural}?${query}`;
  return `/${api}/namespaces/${encodeURIComponent(namespace)}/${plural}?${query}`;
}

function deriveTargets(role: Role, watches: Watches): Labels[] {
  const { targetsOf, select } = RESOURCES[role] as Resource<KubernetesObject>;
  const lookup = ((wanted, reference) => watches.get(wanted)?.objects?.get(keyOfObject(reference))) as Lookup;
  const all = [...(watches.get(role)?.objects?.values() ?? [])];
  const objects = select?.(all, lookup) ?? all;
  return objects.flatMap((object) => {
    const shared = {
      __meta_kubernetes_namespace: object.metadata.namespace ?? '',
      ...objectLabels(role, object),
    };
    return targetsOf(object, lookup).map((target) => ({ ...shared, ...target }));
  });
}
