/**
 * The progress line: one line on standard error that is rewritten in place, if that is a terminal. It appears
 * once a command has run for a second, and is erased before any other output.
 */
import { tableCell } from './terminal.ts';

const SECOND_MS = 1_000;
const ERASE_LINE = '\r\u001B[K';
const BAR_COLUMNS = 20;
const COLUMNS_DEFAULT = 80;

type Output = Pick<NodeJS.WriteStream, 'write'> & { readonly isTTY?: boolean; readonly columns?: number };

class ProgressLine {
  readonly #title: string;
  readonly #terminal: Output;
  readonly #write: Output['write'];
  readonly #startMs = performance.now();
  #detail = '';
  #isShown = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(title: string, stdout: Output, stderr: Output) {
    this.#title = title;
    this.#terminal = stderr;
    this.#write = stderr.write.bind(stderr);
    beforeWrite(stderr, () => this.#erase());
    // A command that has begun to print its result, or that streams it, needs no sign of life.
    beforeWrite(stdout, () => this.pause());
  }

  show(detail: string): void {
    this.#detail = detail;
    this.#timer ??= setInterval(() => this.#draw(), SECOND_MS).unref();
  }

  pause(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#erase();
  }

  #draw(): void {
    const seconds = Math.round((performance.now() - this.#startMs) / SECOND_MS);
    const text = tableCell(`${this.#title} (${seconds} s)${this.#detail && `: ${this.#detail}`}`);
    // A line that wraps cannot be erased.
    this.#write(Buffer.from(ERASE_LINE + text.slice(0, (this.#terminal.columns || COLUMNS_DEFAULT) - 1)));
    this.#isShown = true;
  }

  #erase(): void {
    if (this.#isShown) this.#write(Buffer.from(ERASE_LINE));
    this.#isShown = false;
  }
}

function beforeWrite(stream: Output, action: () => void): void {
  const write = stream.write.bind(stream) as (...args: unknown[]) => boolean;
  stream.write = (...args: unknown[]) => {
    action();
    return write(...args);
  };
}

let line: ProgressLine | undefined;

/** Starts the progress line of the running command, if `stderr` is a terminal that can erase a line. */
export function startProgress(
  title: string,
  { stdout, stderr, env }: { stdout: Output; stderr: Output; env: NodeJS.ProcessEnv } = process,
): void {
  line =
    stderr.isTTY === true && env['TERM'] !== 'dumb' ? new ProgressLine(title, stdout, stderr) : undefined;
  line?.show('');
}

/** Erases the progress line until the next {@link showProgress}. */
export function pauseProgress(): void {
  line?.pause();
}

/** Updates the progress line. Without one, `detail` goes to `fallback`, if any. */
export function showProgress(detail: string, fallback?: (detail: string) => void): void {
  if (line === undefined) fallback?.(detail);
  else line.show(detail);
}

/** Updates the progress line. Without one, writes `detail` to standard error as an ordinary line. */
export function logProgress(detail: string): void {
  showProgress(detail, () => process.stderr.write(`${detail}\n`));
}

/** Returns a function that reports progress at most once per second; without a terminal, to `log`. */
export function throttleProgress(log: (line: string) => void): (detail: () => string) => void {
  let loggedAtMs = performance.now();
  return (detail) => {
    if (performance.now() - loggedAtMs < SECOND_MS) return;
    loggedAtMs = performance.now();
    showProgress(detail(), log);
  };
}

/** Returns a bar and a percentage for a fraction from 0 to 1. */
export function formatBar(fraction: number): string {
  const filled = '#'.repeat(Math.floor(fraction * BAR_COLUMNS));
  return `[${filled.padEnd(BAR_COLUMNS, '-')}] ${Math.floor(100 * fraction)}%`;
}
