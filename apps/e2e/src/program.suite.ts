/** Processes whose output, exit status and shutdown a spec observes. They end with their test. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { appMain, ROOT } from './system.ts';

/** The programs inherit no variable that could change their behaviour. */
const BASE_ENV = { NODE_COMPILE_CACHE: join(ROOT, 'node_modules/.cache/compiled') };
export const POLL = { timeout: 30_000, interval: 50 };
export const BROKER_FLAGS = [
  '--http-port=0',
  '--grpc-port=0',
  '--cluster-port=0',
  '--raft-port=0',
  `--log-bytes-max=${64 * 1024 * 1024}`,
  '--self-report-interval-ms=0',
];

export function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-program-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export class Program {
  stdout = '';
  stderr = '';
  /** The exit status, or the signal that ended the process. */
  readonly ended: Promise<number | string>;
  readonly child: ChildProcessWithoutNullStreams;

  constructor(file: string, args: readonly string[], folder: string, env: NodeJS.ProcessEnv = {}) {
    this.child = spawn(file, args, { cwd: folder, env: { ...BASE_ENV, ...env } });
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => (this.stdout += text));
    this.child.stderr.setEncoding('utf8').on('data', (text: string) => (this.stderr += text));
    this.ended = once(this.child, 'close').then(([status, signal]) => (status ?? signal) as number | string);
    onTestFinished(async () => {
      this.child.kill('SIGKILL');
      await this.ended;
    });
  }

  static start(app: string, args: readonly string[], folder: string, env?: NodeJS.ProcessEnv): Program {
    return new Program(process.execPath, [appMain(app), ...args], folder, env);
  }

  /** Waits until standard output matches. */
  async waitFor(pattern: RegExp): Promise<RegExpExecArray> {
    await expect.poll(() => this.stdout, POLL).toMatch(pattern);
    return pattern.exec(this.stdout) as RegExpExecArray;
  }

  stop(): Promise<number | string> {
    this.child.kill('SIGTERM');
    return this.ended;
  }
}

export interface Server {
  readonly program: Program;
  readonly http: string;
  readonly grpc: string;
}

/** Starts an app, and waits until it is ready. */
export async function startServer(app: string, flags: readonly string[], folder: string): Promise<Server> {
  const program = Program.start(app, flags, folder);
  const [line] = await program.waitFor(/^.*"msg":"listening".*\n/m);
  const { http, grpc } = JSON.parse(line) as Omit<Server, 'program'>;
  await expect.poll(async () => (await fetch(`${http}/readyz`)).ok, POLL).toBe(true);
  return { program, http, grpc };
}

export interface Result {
  readonly status: number | string;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the CLI without a terminal. */
export async function runCli(args: readonly string[], folder: string): Promise<Result> {
  const program = Program.start('cli', args, folder);
  program.child.stdin.end();
  const status = await program.ended;
  return { status, stdout: program.stdout, stderr: program.stderr };
}

export interface Exporter {
  /** `host:port` */
  readonly address: string;
  readonly countScrapes: () => number;
}

/** Serves `text` as Prometheus metrics. */
export async function startExporter(text: string): Promise<Exporter> {
  let scrapes = 0;
  const server = createServer((_, response) => {
    scrapes++;
    response.setHeader('content-type', 'text/plain; version=0.0.4').end(text);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, countScrapes: () => scrapes };
}
