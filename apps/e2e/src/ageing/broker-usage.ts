/** Measures the resources of the brokers that start with {@link UsageMeter.env}. */
import { mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ChildApp } from '@ringwatch/testing';
import { until } from '../until.ts';
import { measureStore } from './store-usage.ts';

/** The main thread, the Raft thread and the query thread. */
const PERMANENT_THREADS = 3;

export interface BrokerUsage {
  /** The raw blocks, and the database that holds the unsealed windows and the summaries. */
  readonly rawBytes: number;
  readonly databaseBytes: number;
  readonly hourlyBytes: number;
  /** Files and sockets, without the descriptors that come and go with a thread. */
  readonly openFiles: number;
  /** The heaps and buffers of the permanent threads, after a garbage collection. */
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
    await until(`the heaps of process ${pid}`, () => readHeaps(folder).length === PERMANENT_THREADS);
    const heapBytes = readHeaps(folder).reduce((sum, bytes) => sum + bytes, 0);
    rmSync(folder, { recursive: true, maxRetries: 3 });
    const { rawBytes, rawBlockBytes, hourlyBytes } = measureStore(dataDir);
    const databaseBytes = rawBytes - rawBlockBytes;
    return { rawBytes: rawBlockBytes, databaseBytes, hourlyBytes, openFiles: countOpenFiles(pid), heapBytes };
  }
}

/** A file is empty until its thread has written it. */
function readHeaps(folder: string): number[] {
  const sizes = readdirSync(folder).map((thread) => Number(readFileSync(join(folder, thread), 'utf8')));
  return sizes.filter((bytes) => bytes > 0);
}

function countOpenFiles(pid: number): number {
  const isFileOrSocket = (fd: string): boolean => {
    try {
      return !/^(anon_inode|pipe):/.test(readlinkSync(`/proc/${pid}/fd/${fd}`));
    } catch {
      return false; // It was closed meanwhile.
    }
  };
  return readdirSync(`/proc/${pid}/fd`).filter(isFileOrSocket).length;
}
