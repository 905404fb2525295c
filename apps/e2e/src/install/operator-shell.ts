/** An operator's shell in one directory. Its commands get no address: they find the system by themselves. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePortBase } from '../launcher.ts';
import { appMain } from '../system.ts';

/** Old reports leave the log at once, and are outside the head, so only a store can serve them. */
export const SHORT_LOG = { RINGWATCH_RETAINED_MS: '1000', RINGWATCH_TRIM_DELAY_MS: '1000' };
const FIRST_REPORT_SECONDS = Math.floor(Date.now() / 1_000) - 5 * 3_600;

export interface Outcome {
  /** Undefined for a start that is still running. */
  readonly code: number | undefined;
  readonly stdout: string;
  /** Both streams. */
  readonly output: string;
}

export interface ReportCount {
  /** Undefined if the query has failed. */
  readonly count: number | undefined;
  /** Whether the query has failed, or has a warning. */
  readonly isMarked: boolean;
  readonly output: string;
}

export class OperatorShell {
  readonly folder: string;
  readonly portBase: number;
  /** The bundle of the CLI that `start` runs. */
  launcher = appMain('cli');
  variables: Readonly<Record<string, string>> = {};
  /** The output of the last start so far. */
  output = '';
  #child: ChildProcess | undefined;
  #closed: Promise<unknown> | undefined;
  #reports = 0;

  private constructor(folder: string, portBase: number) {
    this.folder = folder;
    this.portBase = portBase;
  }

  static async open(folder: string): Promise<OperatorShell> {
    mkdirSync(folder, { recursive: true });
    return new OperatorShell(folder, await freePortBase());
  }

  /** The number of acknowledged reports. */
  get reports(): number {
    return this.#reports;
  }

  /** Stops the running system first. Resolves when the new one runs, or has exited. */
  async start(...flags: readonly string[]): Promise<Outcome> {
    await this.stop();
    const words = ['start', '--port-base', String(this.portBase), ...flags];
    const env = { ...process.env, ...this.variables };
    const child = spawn(process.execPath, [this.launcher, ...words], { cwd: this.folder, env });
    this.#child = child;
    this.output = '';
    this.#record(`$ ringwatch ${words.join(' ')}\n`);
    const closed = once(child, 'close').then(([code]) => code as number);
    this.#closed = closed;
    const running = new Promise<undefined>((resolve) => {
      for (const stream of [child.stdout, child.stderr]) {
        stream.on('data', (chunk: Buffer) => {
          this.output += chunk.toString();
          this.#record(chunk.toString());
          if (this.output.includes('Open http')) resolve(undefined);
        });
      }
    });
    return { code: await Promise.race([running, closed]), stdout: '', output: this.output };
  }

  async stop(): Promise<void> {
    this.#child?.kill('SIGINT');
    await this.#closed;
  }

  async run(...words: readonly string[]): Promise<Outcome> {
    const running = promisify(execFile)(process.execPath, [appMain('cli'), ...words], { cwd: this.folder });
    const { code, stdout, stderr } = await running.then(
      (streams) => ({ ...streams, code: 0 }),
      (error: { code: number; stdout: string; stderr: string }) => error,
    );
    this.#record(`$ ringwatch ${words.join(' ')}\n${stdout}${stderr}exit ${code}\n`);
    return { code, stdout, output: stdout + stderr };
  }

  /** Imports reports that are about five hours old. @param flags of the command. @throws if it fails. */
  async addReports(count: number, ...flags: readonly string[]): Promise<void> {
    const lines = Array.from({ length: count }, (_, i) => {
      const timestamp = FIRST_REPORT_SECONDS + this.#reports + i;
      const report = { hostId: 'web-1', timestamp, intervalMs: 1_000, metrics: { trial_value: 1 } };
      return `${JSON.stringify(report)}\n`;
    });
    writeFileSync(join(this.folder, 'reports.jsonl'), lines.join(''));
    const { code, output } = await this.run('store', 'import', 'reports.jsonl', ...flags);
    if (code !== 0) throw new Error(`cannot import reports: ${output}`);
    this.#reports += count;
  }

  async countReports(): Promise<ReportCount> {
    const { code, stdout, output } = await this.run('query', 'count_over_time(trial_value[8h])', '--json');
    if (code !== 0) return { count: undefined, isMarked: true, output };
    const { data, warnings = [] } = JSON.parse(stdout) as {
      data: { result: { value: [number, string] }[] };
      warnings?: string[];
    };
    return { count: Number(data.result[0]?.value[1] ?? 0), isMarked: warnings.length > 0, output };
  }

  #record(text: string): void {
    appendFileSync(join(this.folder, 'commands.log'), text);
  }
}
