/** The compared systems, each with its defaults. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { startPrometheus, startRedis, startVictoriaMetrics } from '../../../../tools/services/index.mjs';
import { userEnvironment, type SystemSummary } from '../../src/install/installed-package.ts';
import { freePortBase } from '../../src/launcher.ts';
import { descendantsOf } from '../../src/process-usage.ts';
import { required } from '../../src/prometheus/reference-programs.ts';
import { ROOT } from '../../src/system.ts';

const LAYOUTS: Readonly<Record<string, readonly string[]>> = {
  single: ['--single'],
  one: ['--brokers', '1'],
  three: [],
  redis: [],
};

export interface FleetServer {
  readonly name: string;
  readonly queryUrl: string;
  readonly writeUrl: string;
  /** The gRPC addresses of the brokers. Other systems have none. */
  readonly brokers: readonly string[];
  /** The number of times that a sample is flushed and sealed: once per embedded store, or once for Redis. */
  readonly copies: number;
  /** The offset of its clock. */
  readonly shiftMs: number;
  pids(): readonly number[];
  stop(): Promise<unknown>;
}

export interface ServerOptions {
  /** A prometheus.yml with the targets to scrape. */
  readonly scraping: object | undefined;
  readonly shiftMs: number;
}

/** @param name `prometheus`, `victoria`, or a layout with an optional `@CHECKOUT`. */
export function startServer(name: string, options: ServerOptions): Promise<FleetServer> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-fleet-'));
  if (options.scraping !== undefined) writeFileSync(scrapeFileIn(folder), JSON.stringify(options.scraping));
  return /^(prometheus|victoria)$/.test(name)
    ? startReference(name, folder, options)
    : startRingwatch(name, folder, options);
}

function scrapeFileIn(folder: string): string {
  return join(folder, 'prometheus.yml');
}

async function startReference(
  name: string,
  folder: string,
  { scraping }: ServerOptions,
): Promise<FleetServer> {
  const configuration = JSON.stringify({
    ...scraping,
    rule_files: [join(ROOT, 'monitoring/ringwatch-rules.yaml')],
  });
  const scrapeFlags = scraping === undefined ? [] : [`-promscrape.config=${scrapeFileIn(folder)}`];
  const server = await required(
    name === 'prometheus'
      ? startPrometheus({ configuration, args: ['--web.max-connections=10000'] })
      : startVictoriaMetrics({ args: ['-search.latencyOffset=1ms', '-search.disableCache', ...scrapeFlags] }),
  );
  const { url, pid } = server;
  const urls = { queryUrl: url, writeUrl: url };
  return { name, ...urls, brokers: [], copies: 0, shiftMs: 0, pids: () => [pid], stop: () => server.stop() };
}

async function startRingwatch(name: string, folder: string, options: ServerOptions): Promise<FleetServer> {
  const [layout = '', checkout = ROOT] = name.split('@');
  const layoutFlags = LAYOUTS[layout];
  if (layoutFlags === undefined)
    throw new Error(`unknown server ${name}: use prometheus, victoria, ${Object.keys(LAYOUTS).join(', ')}`);
  const redis =
    layout === 'redis' ? await required(startRedis({ args: ['--appendonly', 'yes'] })) : undefined;
  const flags = [
    ...layoutFlags,
    ...(redis === undefined ? [] : ['--redis', redis.url]),
    ...(options.scraping === undefined ? [] : ['--prometheus-config', scrapeFileIn(folder)]),
  ];
  const place = ['--data', join(folder, 'data'), '--port-base', String(await freePortBase())];
  const main = resolve(checkout, 'apps/cli/bundle/main.js');
  const child = spawn(process.execPath, [main, 'start', '--json', ...place, ...flags], {
    env: {
      ...userEnvironment(),
      NODE_OPTIONS: writeClockPreload(folder),
      FIXTURE_CLOCK_OFFSET_MS: String(options.shiftMs),
    },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = once(child, 'close');
  const [line] = (await Promise.race([once(createInterface({ input: child.stdout }), 'line'), closed])) as [
    unknown,
  ];
  if (typeof line !== 'string') throw new Error(`${name} exited with ${String(line)} during its start`);
  const { brokers, gateway } = JSON.parse(line) as SystemSummary;
  const launcher = child.pid as number;
  return {
    name,
    queryUrl: `${gateway.url}/prometheus`,
    writeUrl: brokers[0]?.url ?? '',
    brokers: brokers.map(({ grpc }) => grpc as string),
    copies: redis === undefined ? brokers.length : 1,
    shiftMs: options.shiftMs,
    pids: () => [launcher, ...descendantsOf(launcher), ...(redis === undefined ? [] : [redis.pid])],
    async stop() {
      child.kill('SIGINT');
      await closed;
      await redis?.stop();
    },
  };
}

/**
 * The preloaded file is JavaScript, because stripping types would add to the memory of every thread.
 * @returns the value of NODE_OPTIONS.
 */
export function writeClockPreload(folder: string): string {
  const file = join(folder, 'shifted-clock.mjs');
  const source = readFileSync(new URL('../../src/upgrade/shifted-clock.ts', import.meta.url), 'utf8');
  writeFileSync(file, stripTypeScriptTypes(source));
  return `--import=${pathToFileURL(file).href}`;
}
