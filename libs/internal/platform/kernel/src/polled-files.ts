/**
 * Settings that are loaded from files and reloaded every second.
 *
 * 1. The files are loaded together. If they cannot be decoded or parsed, the previous value stays in force.
 * 2. `problem` explains why the current files are not in use. Files that are replaced one by one are briefly
 *    inconsistent, so an error becomes a problem only when two consecutive polls see it.
 */
import { readFileSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { alignedDelayMs } from './cadence.ts';
import type { Clock } from './clock.ts';
import { toFault } from './fault.ts';
import { silentLogger, type Logger } from './logger.ts';
import { decodeText } from './text/decode-text.ts';

const READ_EVERY_MS = 1_000;
const REFRESH_GAP_MS = 100;

export interface PolledFilesOptions<T> {
  readonly paths: readonly string[];
  /** @param before the value in force, if any. @throws if the files are invalid. */
  readonly parse: (texts: readonly string[], before: T | undefined) => T;
  readonly clock: Clock;
  /** Default: silent. */
  readonly logger?: Logger | undefined;
  /** Disables reloading, for short-lived programs. */
  readonly readsOnce?: boolean | undefined;
}

export class PolledFiles<T> {
  readonly #options: PolledFilesOptions<T>;
  readonly #listeners = new Set<(current: T) => void>();
  /** The file contents behind the current value. */
  #loaded: string;
  #current: T;
  #problem: string | undefined;
  #lastError: string | undefined;
  #cancel = (): void => undefined;
  #isClosed = false;
  /** The latest read. Reads run in sequence, so that older contents never replace newer ones. */
  #reading: Promise<void> = Promise.resolve();
  /** Infinite while a refresh runs. */
  #nextRefreshAtMs = -Infinity;

  /** @throws if a file cannot be read, decoded or parsed. */
  constructor(options: PolledFilesOptions<T>) {
    this.#options = options;
    const texts = options.paths.map((path) => decodeText(readFileSync(path), { source: path }));
    this.#loaded = JSON.stringify(texts);
    this.#current = options.parse(texts, undefined);
    this.#arm();
  }

  get current(): T {
    return this.#current;
  }

  get problem(): string | undefined {
    return this.#problem;
  }

  /** Calls `listener` after each reload that changes the files. @returns a function that unsubscribes. */
  onChanged(listener: (current: T) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Reads the files ahead of the next poll, at most ten times a second. Only polls report an error. */
  async refresh(): Promise<void> {
    const { clock } = this.#options;
    if (clock.monotonicMs() < this.#nextRefreshAtMs) return this.#reading;
    this.#nextRefreshAtMs = Infinity;
    await this.#read().catch(() => undefined);
    this.#nextRefreshAtMs = clock.monotonicMs() + REFRESH_GAP_MS;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
    this.#listeners.clear();
  }

  #arm(): void {
    const { clock, readsOnce = false } = this.#options;
    if (this.#isClosed || readsOnce) return;
    this.#cancel = clock.after(alignedDelayMs(clock, READ_EVERY_MS), () => void this.#poll());
  }

  async #poll(): Promise<void> {
    const { paths, logger = silentLogger } = this.#options;
    try {
      await this.#read();
      this.#lastError = this.#problem = undefined;
    } catch (error) {
      const { detail } = toFault(error);
      if (detail === this.#lastError && detail !== this.#problem) {
        this.#problem = detail;
        logger.warn({ paths, why: detail }, 'changed files are not used');
      }
      this.#lastError = detail;
    }
    this.#arm();
  }

  #read(): Promise<void> {
    const texts = this.#reading.then(() => Promise.all(this.#options.paths.map(readText)));
    const loaded = texts.then((read) => this.#load(read));
    this.#reading = loaded.catch(() => undefined);
    return loaded;
  }

  #load(texts: readonly string[]): void {
    const { paths, parse, logger = silentLogger } = this.#options;
    const text = JSON.stringify(texts);
    if (text === this.#loaded || this.#isClosed) return;
    this.#current = parse(texts, this.#current);
    this.#loaded = text;
    logger.info({ paths }, 'changed files are used');
    for (const listener of this.#listeners) listener(this.#current);
  }
}

/** @throws for a pipe or device, because reading it may block forever. */
async function readText(path: string): Promise<string> {
  if (!(await stat(path)).isFile()) throw new Error(`${path} is not a regular file`);
  return decodeText(await readFile(path), { source: path });
}
