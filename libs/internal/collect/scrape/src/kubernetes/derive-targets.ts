/** The targets of one object of a role, with the labels of `attach_metadata`. */
import type { Labels } from '@ringwatch/metrics';
import { endpointsTargets, sliceTargets, withoutSecondarySlices } from './endpoint-targets.ts';
import {
  findController,
  ingressTargets,
  labelsAndAnnotations,
  meta,
  nodeTargets,
  objectLabels,
  podTargets,
  serviceTargets,
} from './object-targets.ts';
import type { EndpointSlice, Kind, KubernetesObject, Lookup, ObjectsByRole, Pod, Role } from './objects.ts';

/** The keys of `attach_metadata`. */
export const ATTACHMENTS = ['node', 'namespace', 'deployment', 'job', 'cronjob'] as const;
export type Attachment = (typeof ATTACHMENTS)[number];

export interface Derivation {
  readonly role: Role;
  readonly attached: readonly Attachment[];
  readonly selectors: readonly { readonly role: Role; readonly label: string; readonly field: string }[];
}

const TARGETS_BY_ROLE: { readonly [R in Role]: (object: ObjectsByRole[R], lookup: Lookup) => Labels[] } = {
  node: nodeTargets,
  pod: podTargets,
  service: serviceTargets,
  ingress: ingressTargets,
  endpoints: endpointsTargets,
  endpointslice: sliceTargets,
};
export const ROLES = Object.keys(TARGETS_BY_ROLE) as readonly Role[];

/** The kinds of the objects that the targets of a role are derived from. */
export function listWatchedKinds({ role, attached }: Omit<Derivation, 'selectors'>): Kind[] {
  const isJoined = role === 'endpoints' || role === 'endpointslice';
  const hasPods = isJoined || role === 'pod';
  const kinds: Kind[] = isJoined ? [role, 'service', 'pod'] : [role];
  if (attached.includes('node') && role !== 'node') kinds.push('node');
  if (attached.includes('namespace') && role !== 'node') kinds.push('namespace');
  if (attached.includes('deployment') && hasPods) kinds.push('replicaset');
  if (attached.includes('cronjob') && hasPods) kinds.push('job');
  return kinds;
}

/** Returns the objects that may yield targets. */
export function selectObjects(
  { role, attached, selectors }: Derivation,
  objects: KubernetesObject[],
  lookup: Lookup,
): KubernetesObject[] {
  if (role === 'endpointslice') return withoutSecondarySlices(objects as EndpointSlice[], lookup);
  const selectsNodes = attached.includes('node') && selectors.some((selector) => selector.role === 'node');
  if (role !== 'pod' || !selectsNodes) return objects;
  return (objects as Pod[]).filter(({ spec }) => lookup('node', { name: spec.nodeName }) !== undefined);
}

/** The result depends only on `object` and on the results of `lookup`, so that it can be cached. */
export function deriveTargets(
  { role, attached }: Derivation,
  object: KubernetesObject,
  lookup: Lookup,
): Labels[] {
  const { namespace = '' } = object.metadata;
  const shared = {
    __meta_kubernetes_namespace: namespace,
    ...labelsAndAnnotations('namespace', lookup('namespace', { name: namespace })),
    ...objectLabels(role, object),
  };
  const targetsOf = TARGETS_BY_ROLE[role] as (object: KubernetesObject, lookup: Lookup) => Labels[];
  return targetsOf(object, lookup).map((target) => ({
    ...shared,
    ...target,
    ...workloadLabels(target, namespace, attached, lookup),
  }));
}

/** Names the Deployment, Job or CronJob of the target's pod. */
function workloadLabels(
  target: Labels,
  namespace: string,
  attached: readonly Attachment[],
  lookup: Lookup,
): Labels {
  const kind = target['__meta_kubernetes_pod_controller_kind'];
  const name = target['__meta_kubernetes_pod_controller_name'];
  if (kind === 'ReplicaSet') {
    const owner = findController(lookup('replicaset', { namespace, name }));
    return owner?.kind === 'Deployment' ? meta('pod', { deployment_name: owner.name }) : {};
  }
  if (kind !== 'Job') return {};
  const owner = findController(lookup('job', { namespace, name }));
  return {
    ...(attached.includes('job') && meta('pod', { job_name: name })),
    ...(owner?.kind === 'CronJob' && meta('pod', { cronjob_name: owner.name })),
  };
}
