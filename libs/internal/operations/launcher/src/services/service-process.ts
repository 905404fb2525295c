/** A Redis, Sentinel or Consul process. It restarts if it exits, and stops with the launcher. */
import { spawn, type ChildProcess } from 'node:child_process';
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { firstLine } from '../servers/probe-attempt.ts';
import { servicesPath } from './services-state.ts';

const START_MS = 60_000;
const STOP_MS = 25_000;
const POLL_MS = 100;
/** Longer than a failover, so that a killed primary returns as a replica. */
const RESTART_DELAY_MS = 10_000;
/** After the launcher was killed, the apps have this long to flush and to deregister. */
const ORPHAN_GRACE_MS = 3_000;
const QUOTED_LINES_MAX = 3;

/**
 * Replaces the shell with the server, and leaves a subshell that reads the launcher's pipe. A line requests
 * the stop; the end of the pipe means that the launcher was killed. SIGTERM is repeated, because Redis
 * ignores it while it writes its first append-only file. `$$` is also the id of the subshell's process group,
 * so no other process can get that id.
 */
const GUARD = `exec 3<&0
(
  read -r line <&3 || { kill -0 $$ && sleep ${ORPHAN_GRACE_MS / 1_000}; }
  kill -CONT $$
  polls=0
  while [ $polls -lt ${STOP_MS / POLL_MS} ] && kill $$; do
    sleep ${POLL_MS / 1_000}
    polls=$((polls + 1))
  done
  kill -KILL 0
) >/dev/null 2>&1 &
exec "$@" </dev/null 3<&-`;

/** `loading` renews the start timeout. */
export type ServiceHealth = 'ready' | 'loading' | 'starting';

export interface PlannedService {
  readonly name: string;
  readonly port: number;
  /** It runs in the server's folder, so that no configuration file has to quote a path. */
  readonly command: readonly string[];
  readonly config: { readonly file: string; readonly text: string };
  /** Files of the previous run that would prevent the start. */
  readonly staleFiles?: readonly string[];
  /** It must not accept another server on the same port. A rejection counts as `starting`. */
  readonly probe: (pid: number) => Promise<ServiceHealth>;
}

export class ServiceProcess {
  readonly plan: PlannedService;
  readonly #folder: string;
  readonly #log: string;
  #child: ChildProcess | undefined;
  #exited: Promise<void> = Promise.resolve();
  #isSupervised = false;
  #restartTimer: NodeJS.Timeout | undefined;

  constructor(plan: PlannedService, data: string) {
    this.plan = plan;
    this.#folder = servicesPath(data, plan.name);
    this.#log = join(data, `${plan.name}.log`);
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Resolves when the server is ready. @throws with the last lines of its log. */
  async start(): Promise<void> {
    const { config, staleFiles = [] } = this.plan;
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    writeFileSync(join(this.#folder, config.file), config.text);
    for (const file of staleFiles) rmSync(join(this.#folder, file), { force: true });
    if (existsSync(this.#log)) renameSync(this.#log, `${this.#log}.1`);
    this.#spawn();
    await this.#awaitReady();
    this.#isSupervised = true;
  }

  async stop(): Promise<void> {
    this.#isSupervised = false;
    clearTimeout(this.#restartTimer);
    this.#child?.stdin?.end('\n');
    await this.#exited;
  }

  #spawn(): void {
    // With a pipe instead of a file, a killed launcher would end Consul with SIGPIPE.
    const log = openSync(this.#log, 'a');
    const child = spawn('/bin/sh', ['-c', GUARD, 'ringwatch-guard', ...this.plan.command], {
      cwd: this.#folder,
      stdio: ['pipe', log, log],
      detached: true, // The guard signals its whole process group.
    });
    closeSync(log);
    child.stdin?.on('error', () => undefined); // The server has exited, which is reported below.
    this.#child = child;
    this.#exited = new Promise<string>((resolve) => {
      child.once('error', (error) => resolve(error.message));
      child.once('exit', (code, signal) => resolve(String(code ?? signal)));
    }).then((cause) => this.#onExit(cause));
    writeFileSync(join(this.#folder, 'pid'), `${child.pid}\n`);
  }

  async #awaitReady(): Promise<void> {
    let deadlineMs = performance.now() + START_MS;
    while (this.pid !== undefined) {
      const health = await this.plan.probe(this.pid).catch(() => 'starting');
      if (health === 'ready') return;
      if (health === 'loading') deadlineMs = performance.now() + START_MS;
      if (performance.now() > deadlineMs) throw this.#startError(`is not ready after ${START_MS / 1_000} s`);
      await delay(POLL_MS);
    }
    throw this.#startError('exited during its start');
  }

  #startError(problem: string): Error {
    const lines = readFileSync(this.#log, 'utf8').trimEnd().split('\n').slice(-QUOTED_LINES_MAX);
    return new Error(
      [`${this.plan.name} ${problem}; see ${this.#log}`, ...lines.map(firstLine)].join('\n  '),
    );
  }

  #onExit(cause: string): void {
    this.#child = undefined;
    rmSync(join(this.#folder, 'pid'), { force: true });
    if (!this.#isSupervised) return;
    const restart = `restarts in ${RESTART_DELAY_MS / 1_000} s`;
    console.error(`ringwatch: ${this.plan.name} exited (${cause}) and ${restart}; see ${this.#log}`);
    this.#restartTimer = setTimeout(() => this.#restart(), RESTART_DELAY_MS);
  }

  /** Keeps the configuration file, in which Redis and Sentinel record each failover. */
  #restart(): void {
    try {
      this.#spawn();
      if (this.pid !== undefined)
        console.error(`ringwatch: ${this.plan.name} restarted as process ${this.pid}`);
    } catch (error) {
      console.error(`ringwatch: cannot restart ${this.plan.name}: ${(error as Error).message}`);
      if (this.#child === undefined) this.#restartTimer?.refresh();
    }
  }
}

/** Waits for the server of a killed launcher to exit, because Redis does not lock its files. */
export async function awaitPreviousExit(data: string, name: string): Promise<void> {
  const folder = servicesPath(data, name);
  const deadlineMs = performance.now() + ORPHAN_GRACE_MS + STOP_MS;
  for (let pid = findRunningPid(folder); pid !== undefined; pid = findRunningPid(folder)) {
    if (performance.now() > deadlineMs) throw new Error(`${folder} is in use by process ${pid}. Stop it.`);
    await delay(POLL_MS);
  }
}

/** The working directory distinguishes the server from a later process with the same id. */
function findRunningPid(folder: string): number | undefined {
  try {
    const pid = Number(readFileSync(join(folder, 'pid'), 'utf8'));
    return readlinkSync(`/proc/${pid}/cwd`) === realpathSync(folder) ? pid : undefined;
  } catch {
    return undefined;
  }
}
