/** One app as a child of the launcher. Its log goes to a file; its errors also go to the terminal. */
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { AppLog } from './app-log.ts';

/** By default glibc keeps a heap per thread, which costs each idle app 3 MB. */
const SMALL_HEAPS = { MALLOC_ARENA_MAX: '2' };

export interface AppProcessOptions {
  /** Names the process in messages, and its log file in `data`. */
  readonly name: string;
  readonly data: string;
  /** The program and its arguments. */
  readonly command: readonly [string, ...string[]];
  readonly env: NodeJS.ProcessEnv;
  /** Called when the app cannot start because another process holds its data folder. */
  readonly onLocked: (detail: string) => void;
  /** Called every two seconds while a broker opens its store and replays its log. */
  readonly onReading: () => void;
}

export interface AppProcess {
  readonly name: string;
  readonly child: ChildProcess;
  readonly log: AppLog;
  /** Resolves with the exit code or the signal. */
  readonly ended: Promise<number | string | null>;
  /** Resolves with true when the app's listeners are open, and with false if it exits first. */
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

export function startApp({ name, data, command, env, onLocked, onReading }: AppProcessOptions): AppProcess {
  const [program, ...args] = command;
  const child = spawn(program, args, {
    env: { ...SMALL_HEAPS, ...env },
    stdio: ['pipe', 'pipe', 'pipe'],
    detached: true, // Otherwise a terminal's Ctrl-C would stop all apps at once, out of order.
  });
  child.stdin.on('error', () => undefined); // The app has exited; `ended` reports that.
  const log = new AppLog(join(data, `${name}.log`));
  const ended = new Promise<number | string | null>((resolve) => {
    child.on('close', (code, signal) => resolve(code ?? signal));
  });
  let isRemoved = false;
  const listening = new Promise<boolean>((resolve) => {
    for (const stream of [child.stdout, child.stderr]) {
      createInterface({ input: stream }).on('line', (line) => {
        log.write(line);
        const { level, msg, reason, error, detail = error?.message ?? '' } = parseLine(line);
        if (msg === 'listening') resolve(true);
        if (msg === 'reading the log') onReading();
        if (reason === 'forgotten_member') isRemoved = true;
        if (reason === 'store_locked') onLocked(detail);
        else if (level === 'error') console.error(`${name}: ${msg}${detail === '' ? '' : `: ${detail}`}`);
        else if (level === undefined) console.error(`${name}: ${line}`);
      });
    }
    void ended.then(() => resolve(false));
  });
  return { name, child, log, ended, listening, isRemoved: () => isRemoved };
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
