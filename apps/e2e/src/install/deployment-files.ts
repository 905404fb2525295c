/** Reads the command line and variables that each file under `docker/` gives to a ringwatch process. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { ROOT } from '../system.ts';

export type Variables = Readonly<Record<string, string>>;

export interface Container {
  /** The name of the service or pod. */
  readonly name: string;
  readonly app: string;
  /** Runs in the app's bundle. */
  readonly command: readonly string[];
  readonly env: Variables;
  /** The image's `HEALTHCHECK`. */
  readonly healthCheck: readonly string[];
}

interface Probe {
  readonly httpGet?: { readonly path: string; readonly port: string; readonly scheme: string };
  readonly exec?: { readonly command: readonly string[] };
}

interface SecretSource {
  readonly name: string;
  readonly items: readonly { readonly key: string; readonly path: string }[];
}

interface PodSpec {
  readonly containers: readonly [
    {
      readonly image: string;
      readonly command?: readonly string[];
      readonly env: readonly { readonly name: string; readonly value?: string }[];
      readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
      readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
    } & Partial<Record<'startupProbe' | 'livenessProbe' | 'readinessProbe', Probe>>,
  ];
  readonly volumes: readonly {
    readonly name: string;
    readonly secret?: { readonly secretName: string };
    readonly projected?: { readonly sources: readonly { readonly secret: SecretSource }[] };
  }[];
}

export interface Pod extends Container {
  readonly spec: PodSpec;
}

interface Workload {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: { readonly replicas?: number; readonly template?: { readonly spec: PodSpec } };
}

/** The node on which every pod is taken to run. */
export const NODE_NAME = 'node-1';

const read = (path: string): string => readFileSync(join(ROOT, 'docker', path), 'utf8');

function variablesOf(assignments: string): Variables {
  return Object.fromEntries(Array.from(assignments.matchAll(/(\w+)=(\S+)/g), ([, k = '', v = '']) => [k, v]));
}

function imageOf(app: string): Omit<Container, 'name'> {
  const text = read(`${app}.Dockerfile`).replaceAll('\\\n', '');
  const find = (pattern: RegExp): string => pattern.exec(text)?.[1] ?? '';
  return {
    app,
    command: JSON.parse(find(/^CMD (.*)/m)) as string[],
    env: variablesOf(find(/^ENV (.*)/m)),
    healthCheck: JSON.parse(find(/^HEALTHCHECK .* CMD (.*)/m)) as string[],
  };
}

/** The ringwatch services of the Compose file. */
export function composeContainers(): Container[] {
  const { services } = parse(read('compose.yaml'), { merge: true }) as {
    services: Record<string, { build?: { dockerfile: string }; command?: string[]; environment?: Variables }>;
  };
  return Object.entries(services).flatMap(([name, { build, command, environment }]) => {
    if (build === undefined) return [];
    const image = imageOf(build.dockerfile.replaceAll(/^docker\/|\.Dockerfile$/g, ''));
    return [{ ...image, name, command: command ?? image.command, env: { ...image.env, ...environment } }];
  });
}

/** The pods of the Kubernetes manifests, on a cluster of one node. */
export function kubernetesPods(): Pod[] {
  const { resources } = parse(read('kubernetes/kustomization.yaml')) as { resources: string[] };
  const documents = resources.flatMap((file) => parseAllDocuments(read(`kubernetes/${file}`)));
  return documents.flatMap((document) => {
    const { kind, metadata, spec } = document.toJS() as Workload;
    const { replicas = 1, template } = spec;
    if (template === undefined) return [];
    return Array.from({ length: replicas }, (_, i) =>
      podOf(kind === 'StatefulSet' ? `${metadata.name}-${i}` : metadata.name, template.spec),
    );
  });
}

function podOf(name: string, spec: PodSpec): Pod {
  const [container] = spec.containers;
  const image = imageOf(container.image.replace('ringwatch-', ''));
  const fields: Variables = { 'metadata.name': name, 'spec.nodeName': NODE_NAME };
  const env: Record<string, string> = {};
  for (const variable of container.env) {
    const { valueFrom } = variable as { valueFrom?: { fieldRef: { fieldPath: string } } };
    const value = variable.value ?? fields[valueFrom?.fieldRef.fieldPath ?? ''] ?? '';
    // As in Kubernetes, `$(NAME)` refers only to an earlier variable.
    env[variable.name] = value.replaceAll(/\$\((\w+)\)/g, (text, earlier: string) => env[earlier] ?? text);
  }
  return { ...image, name, spec, command: container.command ?? image.command, env: { ...image.env, ...env } };
}

/** The `ExecStart` and `Environment` of the systemd unit at `path`. */
export function unitCommand(path: string): Pick<Container, 'command' | 'env'> {
  const text = readFileSync(path, 'utf8');
  return {
    command: (/^ExecStart=(.*)/m.exec(text)?.[1] ?? '').split(' '),
    env: variablesOf(/^Environment=(.*)/m.exec(text)?.[1] ?? ''),
  };
}
