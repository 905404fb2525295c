/** A child of the launcher. Each of its apps logs to a file; errors also go to the terminal. */
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { AppLog } from './app-log.ts';

/**
 * By default glibc keeps a heap per thread, which costs each idle app 3 MB. It also moves ever larger buffers
 * into its heaps, which rarely return memory.
 */
const SMALL_HEAPS = {
  MALLOC_ARENA_MAX: '2',
  MALLOC_MMAP_THRESHOLD_: '262144',
  MALLOC_TRIM_THRESHOLD_: '4194304',
};
const STDOUT_FD = 1;
const STDERR_FD = 2;
/** The apps of a shared process log to consecutive file descriptors, so that their lines never mix. */
export const FIRST_LOG_FD = 3;

export interface AppProcessOptions {
  /** Names the process in messages, and its log file in `data`. */
  readonly name: string;
  readonly data: string;
  /** The program and its arguments. */
  readonly command: readonly [string, ...string[]];
  readonly env: NodeJS.ProcessEnv;
  /** The names of the apps in a shared process. */
  readonly hostedNames?: readonly string[] | undefined;
  /** Called when the app cannot start because another process holds its data folder. */
  readonly onLocked: (detail: string) => void;
  /** Called when a broker refuses to run without Redis. */
  readonly onRedisRequired: (detail: string) => void;
  /** Called when a broker refuses the Redis database of another system. */
  readonly onRedisOwned: (detail: string) => void;
  /** Called every two seconds while a broker opens its store and replays its log. */
  readonly onReading: () => void;
}

export interface AppProcess {
  readonly name: string;
  readonly child: ChildProcess;
  /** By the name of the app. */
  readonly logs: ReadonlyMap<string, AppLog>;
  /** Resolves with the exit code or the signal. */
  readonly ended: Promise<number | string | null>;
  /** Resolves with true when the listeners of its apps are open, and with false if it exits first. */
  readonly listening: Promise<boolean>;
  /** Whether the app is a broker that has logged its removal from the cluster. */
  readonly isRemoved: () => boolean;
}

interface LogLine {
  readonly level?: string;
  readonly msg?: string;
  readonly reason?: string;
  readonly detail?: string;
  readonly error?: { readonly message?: string };
}

export function startApp(options: AppProcessOptions): AppProcess {
  const { name, data, command, env, hostedNames = [], onLocked, onRedisRequired, onReading } = options;
  const [program, ...args] = command;
  const child = spawn(program, args, {
    env: { ...SMALL_HEAPS, ...env },
    stdio: Array.from({ length: FIRST_LOG_FD + hostedNames.length }, () => 'pipe'),
    detached: true, // Otherwise a terminal's Ctrl-C would stop all apps at once, out of order.
  });
  child.stdin?.on('error', () => undefined); // The app has exited; `ended` reports that.
  const logs = new Map([name, ...hostedNames].map((app) => [app, new AppLog(join(data, `${app}.log`))]));
  const ended = new Promise<number | string | null>((resolve) => {
    child.on('close', (code, signal) => resolve(code ?? signal));
  });
  let isRemoved = false;
  const listening = new Promise<boolean>((resolve) => {
    const starting = new Set(logs.keys());
    const follow = (app: string, fd: number): void => {
      createInterface({ input: child.stdio[fd] as Readable }).on('line', (line) => {
        logs.get(app)?.write(line);
        const { level, msg, reason, error, detail = error?.message ?? '' } = parseLine(line);
        if (msg === 'listening') starting.delete(app);
        if (starting.size === 0) resolve(true);
        if (msg === 'reading the log') onReading();
        if (reason === 'forgotten_member') isRemoved = true;
        if (reason === 'store_locked') onLocked(detail);
        else if (reason === 'redis_required') onRedisRequired(detail);
        else if (reason === 'redis_owned' && level === 'error') options.onRedisOwned(detail);
        else if (level === 'error') console.error(`${app}: ${msg}${detail === '' ? '' : `: ${detail}`}`);
        else if (level === undefined) console.error(`${app}: ${line}`);
      });
    };
    follow(name, STDOUT_FD);
    follow(name, STDERR_FD);
    for (const [i, app] of hostedNames.entries()) follow(app, FIRST_LOG_FD + i);
    void ended.then(() => resolve(false));
  });
  return { name, child, logs, ended, listening, isRemoved: () => isRemoved };
}

/** A line that is not JSON has no level. */
function parseLine(line: string): LogLine {
  if (!line.startsWith('{')) return {};
  try {
    return JSON.parse(line) as LogLine;
  } catch {
    return {};
  }
}
