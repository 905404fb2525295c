/** Starts each bundled app once, and reads its HTTP routes and its metric names. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';

const LIFETIME_MAX_MS = 120_000;
const POLL_INTERVAL_MS = 100;
/** Keeps the broker from preallocating large log segments. */
const LOG_BYTES_MAX = 64 * 1024 * 1024;
const BROKER_FLAGS = [
  '--grpc-port=0',
  '--cluster-port=0',
  '--raft-port=0',
  `--log-bytes-max=${LOG_BYTES_MAX}`,
];

interface RunningApp extends AsyncDisposable {
  readonly name: string;
  /** The base URL of the HTTP listener. */
  readonly http: string;
  /** `host:port` of the gRPC listener, if the app has one. */
  readonly grpc?: string;
}

interface Operation {
  readonly parameters?: readonly { readonly name: string; readonly in: string }[];
}

interface OpenApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
}

export async function readServers(checkout: string): Promise<string[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'ringwatch-surface-'));
  const start = (name: string, ...flags: string[]): Promise<RunningApp> =>
    startApp(checkout, name, flags, folder.path);
  // config-sync has some metrics only with Redis. A server that closes every connection is enough for them.
  await using redis = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(redis, 'listening');
  const redisFlag = `--redis-url=redis://127.0.0.1:${(redis.address() as AddressInfo).port}`;
  await using broker = await start('broker', ...BROKER_FLAGS, '--partitions=1');
  await using configSync = await start('config-sync', '--grpc-port=0', redisFlag);
  await using gateway = await start('visualization-gateway', `--brokers=${broker.grpc}`);
  await using agent = await start('agent', `--brokers=${broker.grpc}`);
  const items: string[] = [];
  for (const app of [broker, configSync, gateway, agent]) {
    // An app registers some metrics late in its start. Its lifetime bounds the wait.
    while (!(await fetch(`${app.http}/readyz`)).ok) await delay(POLL_INTERVAL_MS);
    items.push(...(await readMetrics(app)));
    if (app !== agent) items.push(...(await readRoutes(app)));
  }
  return items;
}

async function readMetrics({ http }: RunningApp): Promise<string[]> {
  const text = await (await fetch(`${http}/metrics`)).text();
  return Array.from(text.matchAll(/^# TYPE (\w+)/gm), ([, name]) => `metric ${name}`);
}

/** Lists the routes and their query parameters. The name of a path parameter is not part of a request. */
async function readRoutes({ name, http }: RunningApp): Promise<string[]> {
  const { paths } = (await (await fetch(`${http}/api/v1/openapi.json`)).json()) as OpenApiDocument;
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).flatMap(([method, { parameters = [] }]) => {
      const route = `route ${name} ${method.toUpperCase()} ${path.replaceAll(/\{\w+\}/g, '{}')}`;
      const inQuery = parameters.filter((parameter) => parameter.in === 'query');
      return [route, ...inQuery.map((parameter) => `${route} ?${parameter.name}`)];
    }),
  );
}

/** Starts an app on free ports, with its data in `folder`, and waits until it listens. */
function startApp(
  checkout: string,
  name: string,
  flags: readonly string[],
  folder: string,
): Promise<RunningApp> {
  const main = join(checkout, 'apps', name, 'bundle/main.js');
  const child = spawn(process.execPath, [main, '--http-port=0', ...flags], {
    cwd: folder,
    env: {},
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: LIFETIME_MAX_MS,
    killSignal: 'SIGKILL',
  });
  const exited = once(child, 'exit');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
  };
  const log: string[] = [];
  // The output is read to its end, because a full pipe would block the app.
  return new Promise((resolve, reject) => {
    const lines = createInterface(child.stdout).on('line', (line) => {
      log.push(line);
      if (!line.includes('"msg":"listening"')) return;
      const listeners = JSON.parse(line) as Pick<RunningApp, 'http' | 'grpc'>;
      resolve({ ...listeners, name, [Symbol.asyncDispose]: stop });
    });
    lines.on('close', () => reject(new Error(`${name} exited before it listened:\n${log.join('\n')}`)));
  });
}
