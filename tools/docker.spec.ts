/**
 * Checks the container files against the workspace without a container engine: every copied path is built,
 * every port and variable exists, and every reference between the files resolves.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { readConfiguration, type Configuration, type Field } from './configuration.ts';
import { inferTargets } from './nx/targets.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const json = (path: string): unknown => JSON.parse(read(path));

interface Service {
  readonly image: string;
  readonly build?: { readonly context: string; readonly dockerfile: string };
  readonly command?: readonly string[];
  readonly restart?: string;
  readonly init?: boolean;
  readonly environment?: Readonly<Record<string, string>>;
  readonly ports?: readonly string[];
  readonly volumes?: readonly string[];
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>;
  readonly healthcheck?: object;
}

interface Compose {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes: Readonly<Record<string, unknown>>;
}

const SUFFIX = '.Dockerfile';
/** Variables that Node and glibc read. */
const RUNTIME_VARIABLES = new Set([
  'NODE_ENV',
  'MALLOC_ARENA_MAX',
  'MALLOC_MMAP_THRESHOLD_',
  'MALLOC_TRIM_THRESHOLD_',
]);
const dockerfiles = readdirSync(join(root, 'docker')).filter((name) => name.endsWith(SUFFIX));
const apps = dockerfiles.map((name) => name.slice(0, -SUFFIX.length));
const compose = parse(read('docker/compose.yaml'), { merge: true }) as Compose;
const services = Object.entries(compose.services);
const ours = services.filter(([, service]) => service.build !== undefined);

let configuration: Configuration;
beforeAll(async () => {
  configuration = await readConfiguration();
});

/** The instructions of a Dockerfile, continuation lines joined: `['COPY', 'a b']`. */
function instructions(app: string): readonly (readonly [string, string])[] {
  const text = read(`docker/${app}${SUFFIX}`)
    .replaceAll(/^#.*\n/gm, '')
    .replaceAll(/\\\n\s*/g, '');
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  return lines.map((line) => cutAt(line, ' '));
}

/** Splits `text` at the first `mark`. */
function cutAt(text: string, mark: string): [string, string] {
  return [text.slice(0, text.indexOf(mark)), text.slice(text.indexOf(mark) + mark.length).trim()];
}

function argumentsOf(app: string, instruction: string): string[] {
  return instructions(app).flatMap(([name, rest]) => (name === instruction ? [rest] : []));
}

/** The instructions before the second `FROM`. */
function buildStageOf(app: string): readonly (readonly [string, string])[] {
  const all = instructions(app);
  const runtimeStart = all.findLastIndex(([name]) => name === 'FROM');
  return all.slice(0, runtimeStart);
}

/** The variables that a Dockerfile sets for its app. */
function environmentOf(app: string): Map<string, string> {
  const pairs = argumentsOf(app, 'ENV').flatMap((text) => text.split(/\s+/));
  return new Map(pairs.map((pair) => cutAt(pair, '=')));
}

/** Returns the exit code of the images' health check. */
async function healthCheck(listen: string, port: number): Promise<unknown> {
  const env = { RINGWATCH_LISTEN: listen, RINGWATCH_HTTP_PORT: String(port) };
  const child = spawn(process.execPath, [join(root, 'docker/healthcheck.mjs')], { env, stdio: 'ignore' });
  const [code] = (await once(child, 'exit')) as unknown[];
  return code;
}

/** The app of a compose service: `broker-2` runs `broker`. */
function appOf(service: string): string {
  return service.replace(/-\d+$/, '');
}

function fieldsOf(app: string): readonly Field[] {
  return configuration.apps.get(app) ?? [];
}

/** The app's default listening ports. */
function portsOf(app: string): string[] {
  return fieldsOf(app)
    .filter(({ name }) => name.endsWith('Port'))
    .filter((field) => /^\d+$/.test(String(field.default)))
    .map((field) => String(field.default))
    .sort();
}

test('exactly the configured apps have a Dockerfile', () => {
  expect(new Set(apps)).toEqual(new Set(configuration.apps.keys()));
});

describe.each(apps)('docker/%s.Dockerfile', (app) => {
  test('runs on Debian 13 with one exact release of the Node that the package requires', () => {
    const { engines } = json('package.json') as { engines: { node: string } };
    const image = argumentsOf('agent', 'FROM').at(-1);
    expect(image).toMatch(
      new RegExp(String.raw`^node:${engines.node.slice('>='.length)}\.\d+\.\d+-trixie-slim$`),
    );
    expect(argumentsOf(app, 'FROM')).toEqual([`${image} AS build`, image]);
  });

  test('copies only its bundle, the health check and, for the broker, the CLI', async () => {
    const targets = inferTargets(`apps/${app}`, readdirSync(join(root, 'apps', app)));
    expect(targets['bundle']?.outputs).toEqual(['{projectRoot}/bundle']);
    const config = join(root, 'apps', app, 'rolldown.config.ts');
    const { default: options } = (await import(config)) as {
      default: { input: Record<string, string>; output: Record<string, string> };
    };
    expect(options.input).toHaveProperty('app');
    expect(options.output).toMatchObject({
      dir: join(root, 'apps', app, 'bundle'),
      entryFileNames: '[name].js',
    });
    const sources = argumentsOf(app, 'COPY').map((text) => text.split(/\s+/).at(-2));
    const cli = app === 'broker' ? ['/src/apps/cli/bundle/'] : [];
    expect(sources).toEqual(['.', `/src/apps/${app}/bundle/`, 'docker/healthcheck.mjs', ...cli]);
    expect(argumentsOf(app, 'CMD')).toEqual(['["node", "main.js"]']);
  });

  test("has the broker's build stage, so that all images share one build", () => {
    expect(buildStageOf(app)).toEqual(buildStageOf('broker'));
    expect(buildStageOf(app).at(-1)?.[1]).toContain('nx run-many -t bundle');
  });

  test('is built by the Nx target image', () => {
    const targets = inferTargets(`apps/${app}`, ['rolldown.config.ts', 'src/config.ts']);
    expect(targets['image']?.command).toBe(`node tools/build-image.mjs ${app}`);
  });

  test('sets only variables that the app reads, to valid values', () => {
    const known = new Map(fieldsOf(app).map((field) => [field.env, field]));
    for (const [name, value] of environmentOf(app)) {
      if (RUNTIME_VARIABLES.has(name)) continue;
      expect([...known.keys()]).toContain(name);
      if (known.get(name)?.kind === 'number') expect(value).toMatch(/^\d+$/);
    }
    expect(environmentOf(app).get('RINGWATCH_LISTEN')).toBe('0.0.0.0');
  });

  test('exposes exactly the ports that the app listens on', () => {
    const exposed = argumentsOf(app, 'EXPOSE').flatMap((text) => text.split(/\s+/));
    expect([...exposed].sort()).toEqual(portsOf(app));
    const given = [...environmentOf(app)].filter(([name]) => name.endsWith('_PORT'));
    expect(given.map(([, port]) => port).sort()).toEqual(portsOf(app));
  });

  test('keeps its data on a volume, and runs without privileges', () => {
    expect(argumentsOf(app, 'VOLUME')).toEqual([environmentOf(app).get('RINGWATCH_DATA_DIR')]);
    expect(argumentsOf(app, 'USER')).toEqual(['1000']);
  });

  test('has a health check', () => {
    expect(argumentsOf(app, 'HEALTHCHECK')).toEqual([
      expect.stringContaining('CMD ["node", "healthcheck.mjs"]'),
    ]);
  });
});

describe('docker/healthcheck.mjs', () => {
  test.each([
    ['127.0.0.1', '0.0.0.0', 200, 0],
    ['127.0.0.2', '127.0.0.2', 200, 0],
    ['127.0.0.1', '0.0.0.0', 503, 1],
  ])('on %s, with RINGWATCH_LISTEN=%s and status %i, exits with %i', async (host, listen, status, code) => {
    const server = createServer((request, response) => {
      response.writeHead(request.url === '/livez' ? status : 404).end();
    }).listen(0, host);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    expect(await healthCheck(listen, port)).toBe(code);
    server.close();
    await once(server, 'close');
    expect(await healthCheck(listen, port)).toBe(1);
  });
});

test('the build context is an allowlist with every workspace, so it has no keys or data', () => {
  const patterns = read('.dockerignore')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));
  expect(patterns[0]).toBe('*');
  const { workspaces } = json('package.json') as { workspaces: string[] };
  for (const workspace of workspaces) expect(patterns).toContain(`!${workspace.split('/')[0]}`);
  const allowed = patterns.filter((line) => line.startsWith('!')).map((line) => line.slice(1));
  expect(allowed.filter((path) => !existsSync(join(root, path)))).toEqual([]);
});

describe('docker/compose.yaml', () => {
  test.each(Object.entries(compose.services))('%s starts again after a reboot', (_, { restart }) => {
    expect(restart).toBe('unless-stopped');
  });

  test('Consul starts again after ten years offline', () => {
    const command = compose.services['consul']?.command?.join(' ') ?? '';
    const hours = Number(/ -hcl=server_rejoin_age_max="(\d+)h"/.exec(command)?.[1]);
    expect(hours).toBeGreaterThan(10 * 366 * 24);
  });

  test('runs every app that has a Dockerfile', () => {
    expect(new Set(ours.map(([name]) => appOf(name)))).toEqual(new Set(apps));
  });

  test.each(ours)('%s is built from its own Dockerfile, under an init', (name, { build, init }) => {
    const context = posix.join('docker', build?.context ?? '');
    expect(context).toBe('.');
    expect(build?.dockerfile).toBe(`docker/${appOf(name)}${SUFFIX}`);
    expect(existsSync(join(root, build?.dockerfile ?? ''))).toBe(true);
    expect(init).toBe(true);
  });

  test.each(ours)('%s gets only variables that it reads', (name, { environment = {} }) => {
    const known = new Set(fieldsOf(appOf(name)).map(({ env }) => env));
    expect(Object.keys(environment).filter((variable) => !known.has(variable))).toEqual([]);
  });

  test.each(ours)('%s refers only to existing services and their ports', (_, { environment = {} }) => {
    const backing: Readonly<Record<string, string[]>> = { redis: ['6379'], consul: ['8500'] };
    const addresses = Object.values(environment).flatMap((value) =>
      Array.from(value.matchAll(/(?:^|\/\/|,)([a-z][a-z\d-]*):(\d+)/g), ([, host = '', port = '']) => ({
        host,
        port,
      })),
    );
    for (const { host, port } of addresses) {
      expect(Object.keys(compose.services)).toContain(host);
      expect(backing[host] ?? portsOf(appOf(host))).toContain(port);
    }
  });

  test.each(ours)('%s publishes its own ports on loopback only', (name, { ports = [] }) => {
    for (const port of ports) {
      const [address, published, inside] = port.split(':');
      expect(address).toBe('127.0.0.1');
      expect(published === inside).toBe(name === appOf(name));
      expect(portsOf(appOf(name))).toContain(inside);
    }
  });

  test.each(services)('%s waits only for services that have a health check', (_, { depends_on = {} }) => {
    for (const [other, { condition }] of Object.entries(depends_on)) {
      const { build, healthcheck } = compose.services[other] ?? {};
      expect(condition).toBe('service_healthy');
      expect(build ?? healthcheck).toBeDefined();
    }
  });

  test.each(services)(
    '%s has a pinned image and declared volumes',
    (name, { image, build, volumes = [] }) => {
      if (build === undefined) expect(image).toMatch(/^[a-z/]+:\d[\w.-]*$/);
      for (const volume of volumes.filter((one) => name !== 'agent' || one !== '/:/host:ro')) {
        const [source = '', target] = volume.split(':');
        expect(Object.keys(compose.volumes)).toContain(source);
        if (build !== undefined) expect(target).toBe(environmentOf(appOf(name)).get('RINGWATCH_DATA_DIR'));
      }
    },
  );
});
