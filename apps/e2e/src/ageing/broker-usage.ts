/** Measures the resources of the brokers that start with {@link UsageMeter.env}. */
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import { until } from '../until.ts';
import { measureStore } from './store-usage.ts';

/** The main thread, the Raft thread and the query thread. Others exist only while they have work. */
const THREADS_MIN = 3;
/** The time in which any further thread answers. */
const LINGER_MS = 1_500;

export interface BrokerUsage {
  readonly rawBytes: number;
  readonly hourlyBytes: number;
  readonly openFiles: number;
  /** The heaps and buffers of all threads, after a garbage collection. */
  readonly heapBytes: number;
}

export class UsageMeter {
  static readonly NODE_OPTION = `--import=${new URL('./heap-probe.ts', import.meta.url).href}`;
  readonly env: Readonly<Record<string, string>>;
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = join(folder, 'heaps');
    this.env = { HEAP_PROBE_FOLDER: this.#folder };
  }

  async measure({ pid }: ChildApp, dataDir: string): Promise<BrokerUsage> {
    const folder = join(this.#folder, String(pid));
    mkdirSync(folder, { recursive: true });
    await until(`the heaps of process ${pid}`, () => readdirSync(folder).length >= THREADS_MIN);
    await delay(LINGER_MS);
    const heaps = readdirSync(folder).map((thread) => Number(readFileSync(join(folder, thread), 'utf8')));
    rmSync(folder, { recursive: true, maxRetries: 3 });
    const { rawBytes, hourlyBytes } = measureStore(dataDir);
    const openFiles = readdirSync(`/proc/${pid}/fd`).length;
    return { rawBytes, hourlyBytes, openFiles, heapBytes: heaps.reduce((sum, bytes) => sum + bytes, 0) };
  }
}
