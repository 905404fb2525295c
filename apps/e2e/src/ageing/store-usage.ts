/** The disk space of a broker's embedded store, from its files. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

const SECTOR_BYTES = 512;
/** Longer than the pause between two passes of the store's background work. */
const STEADY_MS = 12_000;

/** Allocated bytes. */
export interface StoreUsage {
  readonly totalBytes: number;
  /** The raw blocks and the database, which holds the windows. */
  readonly rawBytes: number;
  readonly rawBlockBytes: number;
  readonly databaseBytes: number;
  readonly hourlyBytes: number;
  /** The paths of the raw blocks. */
  readonly rawBlocks: readonly string[];
}

export function measureStore(dataDir: string): StoreUsage {
  const paths = listFiles(join(dataDir, 'store'));
  const sizes = new Map(paths.map((path) => [path, statSync(path, { throwIfNoEntry: false })?.blocks ?? 0]));
  const matching = (pattern: RegExp): string[] => paths.filter((path) => pattern.test(path));
  const bytesOf = (some: readonly string[]): number =>
    some.reduce((sum, path) => sum + SECTOR_BYTES * (sizes.get(path) as number), 0);
  const rawBlocks = matching(/\/raw_[^/]*\.block$/);
  return {
    totalBytes: bytesOf(paths),
    rawBytes: bytesOf([...rawBlocks, ...matching(/\/data\.mdb$/)]),
    rawBlockBytes: bytesOf(rawBlocks),
    databaseBytes: bytesOf(matching(/\/data\.mdb$/)),
    hourlyBytes: bytesOf(matching(/\/hourly_[^/]*\.block$/)),
    rawBlocks,
  };
}

/** Measures a running broker's store once its size has stopped changing, so with all window summaries. */
export async function measureSteadyStore(dataDir: string): Promise<StoreUsage> {
  for (;;) {
    const { totalBytes } = measureStore(dataDir);
    await delay(STEADY_MS);
    const usage = measureStore(dataDir);
    if (usage.totalBytes === totalBytes) return usage;
  }
}

/** A running broker may remove a folder at any time. */
function listFiles(folder: string): string[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
      entry.isDirectory() ? listFiles(join(folder, entry.name)) : [join(folder, entry.name)],
    );
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
