/** Reads the command line and variables that each file under `docker/` gives to a ringwatch process. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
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

const read = (path: string): string => readFileSync(join(ROOT, 'docker', path), 'utf8');

function variablesOf(assignments: string): Variables {
  return Object.fromEntries(Array.from(assignments.matchAll(/(\w+)=(\S+)/g), ([, k = '', v = '']) => [k, v]));
}

/** The settings of a container that only runs its image. */
export function imageOf(app: string): Omit<Container, 'name'> {
  const text = read(`${app}.Dockerfile`).replaceAll('\\\n', '');
  const find = (pattern: RegExp): string => pattern.exec(text)?.[1] ?? '';
  return {
    app,
    command: JSON.parse(find(/^CMD (.*)/m)) as string[],
    env: variablesOf(find(/^ENV (.*)/m)),
    healthCheck: JSON.parse(find(/^HEALTHCHECK .* CMD (.*)/m)) as string[],
  };
}

interface ComposeService {
  readonly build?: { readonly dockerfile: string };
  readonly command?: readonly string[];
  readonly environment?: Variables;
}

function readServices(file: string): Readonly<Record<string, ComposeService>> {
  return (parse(read(file), { merge: true }) as { services: Record<string, ComposeService> }).services;
}

/** The ringwatch services of the Compose file, with the variables that `compose.receivers.yaml` adds. */
export function composeContainers(): Container[] {
  const additions = readServices('compose.receivers.yaml');
  return Object.entries(readServices('compose.yaml')).flatMap(([name, { build, command, environment }]) => {
    if (build === undefined) return [];
    const image = imageOf(build.dockerfile.replaceAll(/^docker\/|\.Dockerfile$/g, ''));
    const env = { ...image.env, ...environment, ...additions[name]?.environment };
    return [{ ...image, name, command: command ?? image.command, env }];
  });
}

/** The `ExecStart` and `Environment` of the systemd unit at `path`. */
export function unitCommand(path: string): Pick<Container, 'command' | 'env'> {
  const text = readFileSync(path, 'utf8');
  return {
    command: (/^ExecStart=(.*)/m.exec(text)?.[1] ?? '').split(' '),
    env: variablesOf(/^Environment=(.*)/m.exec(text)?.[1] ?? ''),
  };
}
