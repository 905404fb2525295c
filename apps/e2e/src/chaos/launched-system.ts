/** One data folder under `ringwatch start`, and the CLI of its operator. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { freePortBase, processesBelow } from '../launcher.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';
import type { ServiceLevel } from './service-level.ts';
import type { Trial } from './trial.ts';

const HEALTHY = { timeoutMs: 600_000, intervalMs: 2_000 };
/** It rightly fires after five restarts of all brokers within ten minutes, which is the pace of a trial. */
const ALERT_OF_RESTARTS = 'RingwatchRepeatedElections';
const KILL_POLL_MS = 10;
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;

export interface LaunchedApp {
  readonly name: string;
  readonly url: string;
  readonly grpc: string;
  readonly pid: number;
}

/** The output of `ringwatch start --json`. */
interface Summary {
  readonly brokers: readonly LaunchedApp[];
  readonly configSync: LaunchedApp;
  readonly gateway: LaunchedApp;
  readonly agent: LaunchedApp;
}

interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

interface Launcher {
  readonly child: ChildProcess;
  readonly exitCode: Promise<unknown>;
}

export class LaunchedSystem {
  /** The working directory of all commands. It has the data folder, and their transcript `commands.log`. */
  readonly folder: string;
  /** The flags of the next start, with the values that they take. */
  readonly flags = new Map<string, string>();
  /** Variables of the next start, and of all commands. */
  variables: Readonly<Record<string, string>> = {};
  restartObserver: Pick<ServiceLevel, 'beginRestart' | 'endRestart'> | undefined;
  #portBase: number;
  #launcher: Launcher | undefined;
  #summary: Summary | undefined;

  private constructor(folder: string, portBase: number) {
    this.folder = folder;
    this.#portBase = portBase;
  }

  static async create(trial: Trial, name: string): Promise<LaunchedSystem> {
    const system = new LaunchedSystem(join(trial.folder, name), await freePortBase());
    mkdirSync(system.folder);
    trial.onEnd(() => system.#destroy());
    return system;
  }

  /** The processes of the last complete start. */
  get apps(): Summary {
    if (this.#summary === undefined) throw new Error('the system has not started');
    return this.#summary;
  }

  get firstBroker(): LaunchedApp {
    return this.apps.brokers[0] as LaunchedApp;
  }

  get brokerUrls(): string[] {
    return this.apps.brokers.map(({ url }) => url);
  }

  /** More brokers shift the ports of `--port-base`, so that clients would reach the wrong listeners. */
  async useOtherPorts(): Promise<void> {
    this.#portBase = await freePortBase();
  }

  /** Stops the system if it runs, and starts it. @param layout `--single`, `--brokers` or `--no-save`. */
  async start(...layout: readonly string[]): Promise<void> {
    await this.stop();
    const { child, exitCode } = this.#spawn(layout);
    const summary = once(createInterface({ input: child.stdout as NodeJS.ReadableStream }), 'line');
    const failure = exitCode.then((code) => {
      throw new Error(`ringwatch start exited with ${String(code)}; see ${this.#transcript}`);
    });
    const [line] = (await Promise.race([summary, failure])) as [string];
    this.#summary = JSON.parse(line) as Summary;
    this.restartObserver?.endRestart();
  }

  /** Kills an app as soon as `isDue`, also during the start. */
  async killWhen(name: string, isDue: () => Promise<boolean>): Promise<void> {
    let pid: number | undefined;
    await until(`the process of ${name}`, async () => {
      const { apps } = await processesBelow(this.#launcher?.child.pid ?? -1);
      pid = apps.find((app) => readFileSync(`/proc/${app}/cmdline`, 'utf8').includes(`\0${name}\0`));
      return pid !== undefined;
    });
    await until(`the time to kill ${name}`, isDue, { intervalMs: KILL_POLL_MS });
    process.kill(pid as number, 'SIGKILL');
    this.#record(`killed ${name}`);
  }

  /** Waits until the launcher has stopped the system, as it does after the loss of any app but a broker. */
  async awaitExit(): Promise<void> {
    await this.#launcher?.exitCode;
    this.#launcher = undefined;
  }

  /** Stops the system as Ctrl-C does. @throws if the launcher fails. */
  async stop(): Promise<void> {
    if (this.#launcher === undefined) return;
    const { child, exitCode } = this.#launcher;
    this.restartObserver?.beginRestart();
    child.kill('SIGINT');
    const code = await exitCode;
    this.#launcher = undefined;
    if (code !== 0) throw new Error(`ringwatch start exited with ${String(code)}; see ${this.#transcript}`);
  }

  /** Runs a command of the CLI. @returns its standard output. @throws unless it succeeds. */
  async run(...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.#attempt(words);
    if (code !== 0) throw new Error(`ringwatch ${words.join(' ')} exited with ${code}: ${stderr}${stdout}`);
    return stdout.trim();
  }

  /** Writes a document, and waits until it is in force. */
  async put(id: string, value: object): Promise<void> {
    await this.run('config', 'put', id, '--value', JSON.stringify(value), '--wait');
  }

  async awaitHealth(): Promise<void> {
    let problems: readonly string[] = [];
    const isHealthy = async (): Promise<boolean> => {
      const { stdout, stderr } = await this.#attempt(['health', '--json']);
      problems = stdout === '' ? [stderr] : (JSON.parse(stdout) as { problems: string[] }).problems;
      return problems.every((problem) => problem.startsWith(ALERT_OF_RESTARTS));
    };
    await until('ringwatch health', isHealthy, HEALTHY).catch((error: Error) => {
      throw new Error(`${error.message}: ${problems.join('; ')}`);
    });
  }

  async #attempt(words: readonly string[]): Promise<Outcome> {
    const addresses = { RINGWATCH_BROKER: this.brokerUrls.join(), RINGWATCH_GATEWAY: this.apps.gateway.url };
    const env = { ...process.env, ...this.variables, ...addresses };
    const options = { cwd: this.folder, env, maxBuffer: OUTPUT_BYTES_MAX };
    this.#record(`$ ringwatch ${words.join(' ')}`);
    const outcome = await promisify(execFile)(process.execPath, [appMain('cli'), ...words], options).then(
      (output) => ({ ...output, code: 0 }),
      (error: Outcome) => error,
    );
    this.#record(`${outcome.stderr}${outcome.stdout}exit ${outcome.code}`);
    return outcome;
  }

  get #transcript(): string {
    return join(this.folder, 'commands.log');
  }

  #spawn(layout: readonly string[]): Launcher {
    const words = ['start', ...layout, ...[...this.flags].flat(), '--port-base', String(this.#portBase)];
    this.#record(`$ ringwatch ${words.join(' ')}`);
    const env = { ...process.env, ...this.variables };
    const child = spawn(process.execPath, [appMain('cli'), ...words, '--json'], { cwd: this.folder, env });
    createInterface({ input: child.stderr }).on('line', (line) => this.#record(line));
    this.#launcher = { child, exitCode: once(child, 'close').then(([code]: unknown[]) => code) };
    return this.#launcher;
  }

  #record(text: string): void {
    appendFileSync(this.#transcript, `${new Date().toISOString()} ${text}\n`);
  }

  /** The apps of a killed launcher stop by themselves. */
  #destroy(): void {
    this.#launcher?.child.kill('SIGKILL');
  }
}
