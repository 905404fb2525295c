import type { StoreKind, Trial } from './trial.ts';

/** The flags that only the scenarios `network`, `capacity`, `split-history` and `histogram-upgrade` read. */
export interface ScenarioFlags {
  readonly faults?: string | undefined;
  readonly hosts?: string | undefined;
  readonly release?: boolean | undefined;
  readonly 'release-dir'?: string | undefined;
}

/** One kind of fault, repeated for a number of rounds. */
export interface Scenario {
  readonly rounds: number;
  /** The fewest rounds that the scenario's checks need. A smaller `--rounds` is raised to it. */
  readonly roundsMin?: number;
  readonly stores: readonly StoreKind[];
  /** True if the scenario needs root, for example to mount disks. */
  readonly needsRoot?: boolean;
  /** True if the scenario starts its own Redis servers. */
  readonly startsRedis?: boolean;
  /** The reason why the scenario cannot run with `--guarded`. */
  readonly unguarded?: string;
  /** The time after which the scenario fails. Default: 30 minutes. */
  readonly limitMs?: number;
  /** @throws if an acknowledged report is missing or altered, or a broker misbehaves. */
  readonly run: (trial: Trial, rounds: number, flags: ScenarioFlags) => Promise<void>;
}

export const BOTH_STORES: readonly StoreKind[] = ['embedded', 'redis'];

export const MIB = 1024 * 1024;

/**
 * Resolves to the result of `promise`.
 * @throws if it takes longer than `ms`.
 */
export async function within<T>(ms: number, what: string, promise: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what} took longer than ${ms} ms`)), ms);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}
