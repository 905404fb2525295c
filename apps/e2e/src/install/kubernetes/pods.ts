/** Derives the pods that Kubernetes would create from workloads, on a cluster of one node. */
import { imageOf, type Container, type Variables } from '../deployment-files.ts';
import type { ContainerSpec, KubernetesObject, PodTemplate, Variable } from './objects.ts';

export const NODE_NAME = 'node-1';
export const NODE_ADDRESS = '192.0.2.1';
export const ZONE = 'zone-a';
const UNITS: Readonly<Record<string, number>> = { Mi: 2 ** 20, Gi: 2 ** 30 };

export interface Pod extends Container, PodTemplate {
  readonly namespace: string;
  readonly isJob: boolean;
}

export function listPods(objects: readonly KubernetesObject[]): Pod[] {
  return objects.flatMap(({ kind, metadata, spec }) => {
    const template = spec?.template ?? spec?.jobTemplate?.spec.template;
    if (template === undefined) return [];
    return Array.from({ length: spec?.replicas ?? 1 }, (_, i) => {
      const name = kind === 'StatefulSet' ? `${metadata.name}-${i}` : metadata.name;
      return { ...describePod(name, metadata.namespace ?? '', template), isJob: kind.endsWith('Job') };
    });
  });
}

export function describePod(name: string, namespace: string, template: PodTemplate): Pod {
  return { ...describeContainer(name, template.spec.containers[0]), ...template, namespace, isJob: false };
}

/** Converts a quantity such as `2Gi`. */
export function toBytes(quantity = ''): number {
  return Number.parseInt(quantity, 10) * (UNITS[quantity.slice(-2)] ?? Number.NaN);
}

function describeContainer(name: string, spec: ContainerSpec): Container {
  const image = imageOf(/ringwatch-([a-z-]+)(?::.*)?$/.exec(spec.image)?.[1] ?? '');
  const fields = {
    'metadata.name': name,
    "metadata.labels['topology.kubernetes.io/zone']": ZONE,
    'spec.nodeName': NODE_NAME,
    'status.hostIP': NODE_ADDRESS,
    'requests.memory': String(toBytes(spec.resources.requests['memory'])),
  };
  const env: Record<string, string> = {};
  for (const variable of spec.env) {
    const value = readValue(variable, fields);
    // As in Kubernetes, `$(NAME)` refers only to an earlier variable.
    env[variable.name] = value.replaceAll(/\$\((\w+)\)/g, (text, earlier: string) => env[earlier] ?? text);
  }
  return { ...image, name, command: spec.command ?? image.command, env: { ...image.env, ...env } };
}

function readValue({ name, value, valueFrom }: Variable, fields: Variables): string {
  const field = valueFrom?.fieldRef?.fieldPath ?? valueFrom?.resourceFieldRef?.resource ?? '';
  const result = value ?? fields[field];
  if (result === undefined) throw new Error(`cannot set ${name}: the field "${field}" is not simulated`);
  return result;
}
