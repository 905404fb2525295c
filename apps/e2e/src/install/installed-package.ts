/** The `ringwatch` package as a user has it: installed by npm into an empty folder outside the checkout. */
import { execFile, spawn, type SpawnOptions } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freePortBase } from '../launcher.ts';
import { ROOT } from '../system.ts';

const execute = promisify(execFile);
const READ_BACK_MS = 60_000;
const START_MS = 180_000;

export interface RunningProcess {
  readonly name: string;
  readonly url: string;
  readonly grpc?: string;
  readonly pid: number;
}

/** The output of `ringwatch start --json`. */
export interface SystemSummary {
  /** The folder of the data and the logs. */
  readonly data: string;
  readonly brokers: readonly RunningProcess[];
  readonly configSync: RunningProcess;
  readonly gateway: RunningProcess;
  readonly agent: RunningProcess;
}

export interface RunningSystem {
  readonly summary: SystemSummary;
  readonly broker: string;
  readonly gateway: string;
  /** Sends Ctrl-C, as a terminal does, and waits for the exit. */
  stop(): Promise<void>;
}

/** The environment of a user's shell: without the programs and variables of npm, Nx and the tests. */
export function userEnvironment(): NodeJS.ProcessEnv {
  const isOurs = /^(NX_|RINGWATCH_|NODE_COMPILE_CACHE|NODE$|VITEST|FORCE_COLOR|INIT_CWD|npm_)/;
  // A user may configure the way to the registry in the environment.
  const isNetworkSetting = /^npm_config_(registry|cafile|ca|proxy|https_proxy|noproxy)$/;
  const variables = Object.entries(process.env).filter(
    ([name]) => !isOurs.test(name) || isNetworkSetting.test(name),
  );
  const path = (process.env['PATH'] ?? '')
    .split(delimiter)
    .filter((folder) => !folder.includes('node_modules'));
  return { ...Object.fromEntries(variables), PATH: path.join(delimiter) };
}

export class UserFolder {
  readonly path: string;
  readonly #options: Pick<SpawnOptions, 'cwd' | 'env' | 'uid' | 'gid'>;

  constructor(path: string, user: Pick<SpawnOptions, 'env' | 'uid' | 'gid'> = {}) {
    if (realpathSync(path).startsWith(join(ROOT, '/'))) throw new Error(`${path} is inside the checkout`);
    this.path = path;
    this.#options = { cwd: path, env: userEnvironment(), ...user };
  }

  /** Runs a program in the folder. @returns its standard output. @throws when it fails. */
  async run(program: string, ...args: string[]): Promise<string> {
    return (await execute(program, args, this.#options)).stdout;
  }

  /** Packs the package in `source` and installs the tarball. @returns the tarball's size in bytes. */
  async install(source: string): Promise<number> {
    writeFileSync(join(this.path, 'package.json'), '{}'); // Otherwise npm looks for a project in the parents.
    await this.run('npm', 'pack', '--ignore-scripts', source);
    const tarball = join(this.path, readdirSync(this.path).find((name) => name.endsWith('.tgz')) as string);
    await this.run('npm', 'install', '--prefer-offline', '--no-audit', '--no-fund', tarball);
    return statSync(tarball).size;
  }

  /** Runs `npx ringwatch start` and resolves when it prints its addresses. */
  async start(...flags: string[]): Promise<RunningSystem> {
    const args = [
      '--no',
      'ringwatch',
      'start',
      '--json',
      '--port-base',
      String(await freePortBase()),
      ...flags,
    ];
    const child = spawn('npx', args, { ...this.#options, detached: true });
    const closed = once(child, 'close');
    const interrupt = (): void => {
      process.off('exit', interrupt);
      if (child.exitCode === null && child.signalCode === null)
        process.kill(-(child.pid as number), 'SIGINT');
    };
    // The system has its own process group, so it would outlive an interrupted test.
    process.on('exit', interrupt);
    let output = '';
    const summary = await new Promise<SystemSummary>((resolve, reject) => {
      const collect = (chunk: Buffer): void => {
        output += chunk.toString();
        const line = /^\{"data":.*\n/m.exec(output)?.[0];
        if (line !== undefined) resolve(JSON.parse(line) as SystemSummary);
      };
      child.stdout.on('data', collect);
      child.stderr.on('data', collect);
      closed.then(([code]) => reject(new Error(`ringwatch start exited with ${code}:\n${output}`)), reject);
      const giveUp = (): void => reject(new Error(`ringwatch start took over ${START_MS} ms:\n${output}`));
      setTimeout(giveUp, START_MS).unref();
    });
    const stop = async (): Promise<void> => {
      interrupt();
      await closed;
    };
    return {
      summary,
      broker: (summary.brokers[0] as RunningProcess).url,
      gateway: summary.gateway.url,
      stop,
    };
  }
}

/** Sends a report until it is acknowledged; a new cluster first has to elect its leaders. */
export async function sendReport({ broker }: Pick<RunningSystem, 'broker'>, report: object): Promise<void> {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' } };
  await retry(async () => {
    const response = await fetch(`${broker}/api/v1/reports`, { ...request, body: JSON.stringify(report) });
    if (!response.ok) throw new Error(await response.text());
  });
}

/** The metrics of a host's newest report, from the gateway. */
export function readLatest(
  { gateway }: Pick<RunningSystem, 'gateway'>,
  hostId: string,
): Promise<Record<string, number>> {
  return retry(async () => {
    const text = await (await fetch(`${gateway}/api/v1/latest?host=${hostId}`)).text();
    const { reports } = JSON.parse(text) as { reports?: { metrics: Record<string, number> }[] };
    if (reports?.[0] === undefined) throw new Error(text);
    return reports[0].metrics;
  });
}

/** Resolves when the gateway's QUIC process listens. @throws with the gateway's reason otherwise. */
export function awaitQuic({ gateway }: RunningSystem): Promise<void> {
  return retry(async () => {
    const text = await (await fetch(`${gateway}/api/v1/live/capabilities`)).text();
    if (!text.includes('{"name":"webtransport","available":true}')) throw new Error(text);
  });
}

async function retry<T>(attempt: () => Promise<T>): Promise<T> {
  for (const untilMs = Date.now() + READ_BACK_MS; ; await delay(200)) {
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > untilMs) throw error;
    }
  }
}
