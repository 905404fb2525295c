/**
 * Runs an app as a child process, as an operator would: from its bundle, with flags, observed through its
 * log.
 *
 * 1. The process is stopped by PID, never by name. {@link stopAll} kills any that are left.
 * 2. Its addresses are read from its `listening` log line, so it can listen on free ports.
 * 3. {@link stopAll} throws if any log line contained a secret.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { constants } from 'node:os';
import { createInterface } from 'node:readline';

export interface ChildAppOptions {
  /** Path of the bundle's main.js. */
  readonly main: string;
  readonly args?: readonly string[];
  /** Path of the Node executable. Default: that of this process. */
  readonly node?: string;
  /** A wrapper command for node, such as `['strace', '-f', …]`. */
  readonly under?: readonly string[];
  readonly cwd?: string;
  /** Time allowed until the app listens. Default 20 s. */
  readonly startTimeoutMs?: number;
  /** A file to which all log lines are appended. */
  readonly log?: string;
}

const START_TIMEOUT_MS = 120_000;
const STOP_TIMEOUT_MS = 15_000;
/** Log lines kept for a failing test to show. */
const LINES_MAX = 500;

/** Matches ringwatch tokens, JWTs, session cookies and private keys. */
const SECRET = /rw_[0-9a-f]{12}_[\w-]{20}|\beyJ[\w-]{10,}\.[\w-]+\.|__Host-ringwatch=\w|PRIVATE KEY/;
const leakedLines: string[] = [];

const running = new Set<ChildApp>();

export class ChildApp {
  /** The most recent log lines. */
  readonly lines: string[] = [];
  /** Resolves with the exit code, or 128 + the signal's number as shells do. */
  readonly ended: Promise<number>;
  http = '';
  grpc = '';
  /** The node process itself, even when it runs under another program. */
  pid = 0;

  private constructor(
    private readonly child: ChildProcess,
    private readonly log: string | undefined,
  ) {
    running.add(this);
    this.ended = once(child, 'close').then(([code, signal]) => {
      running.delete(this);
      return (code as number | null) ?? 128 + constants.signals[signal as NodeJS.Signals];
    });
  }

  /**
   * Starts the app and resolves when it listens.
   * @throws with its last log lines if it exits or times out first.
   */
  static async start(options: ChildAppOptions): Promise<ChildApp> {
    const { main, args = [], under = [], cwd, startTimeoutMs = START_TIMEOUT_MS, log } = options;
    const [program, ...rest] = [...under, options.node ?? process.execPath, main, ...args];
    const child = spawn(program as string, rest, { cwd, stdio: ['ignore', 'pipe', 'pipe'] });
    const app = new ChildApp(child, log);
    const listening = new Promise<'listening'>((resolve) => app.#readLines(() => resolve('listening')));
    const timeout = new AbortController();
    const late = new Promise<'late'>((resolve) => {
      const timer = setTimeout(() => resolve('late'), startTimeoutMs);
      timeout.signal.addEventListener('abort', () => clearTimeout(timer));
    });
    const outcome = await Promise.race([listening, late, app.ended]);
    timeout.abort();
    if (outcome === 'listening') return app;
    await app.kill();
    throw new Error(`${main} did not start (${String(outcome)}):\n${app.lines.slice(-20).join('\n')}`);
  }

  /** Sends SIGTERM, then SIGKILL after a timeout. Resolves to the exit code. */
  async stop(): Promise<number> {
    this.signal('SIGTERM');
    const timer = setTimeout(() => this.signal('SIGKILL'), STOP_TIMEOUT_MS);
    const code = await this.ended;
    clearTimeout(timer);
    return code;
  }

  /** Sends SIGKILL and resolves when the process has exited. */
  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.ended;
  }

  signal(signal: NodeJS.Signals): void {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return;
    try {
      process.kill(this.pid || (this.child.pid as number), signal);
    } catch {
      // The process exited between the check and the signal.
    }
  }

  #readLines(onListening: () => void): void {
    for (const stream of [this.child.stdout, this.child.stderr]) {
      createInterface({ input: stream as NodeJS.ReadableStream }).on('line', (line) => {
        this.lines.push(line);
        if (SECRET.test(line)) leakedLines.push(line);
        if (this.log !== undefined) appendFileSync(this.log, `${line}\n`);
        if (this.lines.length > LINES_MAX) this.lines.shift();
        this.#learn(line, onListening);
      });
    }
  }

  #learn(line: string, onListening: () => void): void {
    if (!line.startsWith('{')) return;
    const { msg, pid, http = '', grpc = '' } = JSON.parse(line) as Record<string, never>;
    if (typeof pid === 'number') this.pid = pid;
    if (msg !== 'listening') return;
    this.http = http;
    this.grpc = grpc;
    onListening();
  }
}

/**
 * Kills every app that {@link ChildApp.start} started.
 * @throws if an app logged a secret.
 */
export async function stopAll(): Promise<void> {
  await Promise.all([...running].map((app) => app.kill()));
  if (leakedLines.length > 0)
    throw new Error(`a process logged a secret:\n${leakedLines.splice(0).join('\n')}`);
}
