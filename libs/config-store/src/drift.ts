/**
 * Drift is a change made outside config-sync, most likely a manual edit. The relay repairs it where the
 * source of truth has the correct value, and records it for the operator.
 */
import type { Clock, Logger } from '@ringwatch/kernel';
import type { ConfigDocument } from './document.ts';
import { compareVersions, isNoVersion } from './version.ts';

const KEPT_MAX = 100;

/** One finding. */
export interface Drift {
  /** `family/key`, or `.meta` for the epoch. */
  readonly id: string;
  /** A description of the change. */
  readonly what: string;
  /** When it was found, Unix milliseconds. */
  readonly atMs: number;
}

/** Describes how a document's copy was tampered with. Returns undefined if it is merely stale or missing. */
export function driftOf(stored: ConfigDocument | undefined, truth: ConfigDocument): string | undefined {
  if (stored === undefined) return undefined;
  if (isNoVersion(stored.version)) return 'its version in the copy was invalid';
  const order = compareVersions(stored.version, truth.version);
  return order === 0 ? 'its content in the copy was changed' : undefined;
}

/** Keeps the most recent findings. */
export class DriftLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  #newest: readonly Drift[] = [];
  #total = 0;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** The last 100 findings since startup, oldest first. */
  get newest(): readonly Drift[] {
    return this.#newest;
  }

  get total(): number {
    return this.#total;
  }

  add(id: string, what: string): void {
    this.#total += 1;
    this.#newest = [...this.#newest, { id, what, atMs: this.#clock.nowMs() }].slice(-KEPT_MAX);
    this.#logger.warn({ document: id, detail: what }, 'configuration drifted');
  }
}
