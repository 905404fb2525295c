/**
 * A gateway's copy of all dashboards, for the time in which config-sync or its store is unavailable.
 *
 * 1. Every read goes to the source first. The copy is served only to a caller that accepts stale data.
 * 2. A refresh loads the changed documents, so the copy includes dashboards that no viewer has opened.
 * 3. Each listing drops the deleted documents, so the family's quota limits the copy.
 */
import { Fault, SingleFlight, sleep, toFault, type Clock } from '@ringwatch/kernel';
import { hashOf } from '../canonical-json.ts';
import type { DashboardSummary } from './dashboard-index.ts';

export interface DashboardText {
  readonly version: string;
  readonly valueJson: string;
}

export interface DashboardSource {
  list(): Promise<readonly DashboardSummary[]>;
  get(key: string): Promise<DashboardText>;
}

export interface MirrorRead<Value> {
  readonly value: Value;
  /** Present if `value` is the copy: when the source last confirmed it, and why the source failed. */
  readonly stale?: { readonly confirmedAtMs: number; readonly cause: string };
}

interface Copy<Value> {
  readonly value: Value;
  confirmedAtMs: number;
}

const REFRESH_MS = 60_000;

export class DashboardMirror {
  readonly #source: DashboardSource;
  readonly #clock: Clock;
  readonly #refreshes = new SingleFlight<void>();
  readonly #documents = new Map<string, Copy<DashboardText> & { readonly hash: string }>();
  #listing: Copy<readonly DashboardSummary[]> | undefined;

  constructor(source: DashboardSource, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
  }

  async list(acceptsStale = false): Promise<MirrorRead<readonly DashboardSummary[]>> {
    try {
      const value = await this.#source.list();
      this.#recordListing(value);
      return { value };
    } catch (error) {
      return serveCopy(acceptsStale ? this.#listing : undefined, error);
    }
  }

  async get(key: string, acceptsStale = false): Promise<MirrorRead<DashboardText>> {
    try {
      const value = await this.#source.get(key);
      const known = this.#documents.get(key);
      const hash = known?.value.valueJson === value.valueJson ? known.hash : hashOf(value.valueJson);
      this.#documents.set(key, { value, hash, confirmedAtMs: this.#clock.nowMs() });
      return { value };
    } catch (error) {
      if (toFault(error).code === 'not_found') this.#documents.delete(key);
      return serveCopy(acceptsStale ? this.#documents.get(key) : undefined, error);
    }
  }

  /** Brings the copy up to date. Never rejects: the next refresh retries, and a read reports the cause. */
  refresh(): Promise<void> {
    return this.#refreshes.run('', () => this.#loadChanged()).catch(() => undefined);
  }

  /** Refreshes the copy periodically, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    for (;;) {
      await sleep(this.#clock, REFRESH_MS, signal);
      if (signal.aborted) return;
      await this.refresh();
    }
  }

  async #loadChanged(): Promise<void> {
    const { value: summaries } = await this.list();
    for (const { key, hash } of summaries) {
      const copy = this.#documents.get(key);
      const isChanged = hash !== undefined && hash !== copy?.hash;
      if (copy === undefined || isChanged) await this.get(key);
    }
  }

  #recordListing(summaries: readonly DashboardSummary[]): void {
    const confirmedAtMs = this.#clock.nowMs();
    const hashes = new Map(summaries.map(({ key, hash }) => [key, hash]));
    this.#listing = { value: summaries, confirmedAtMs };
    for (const [key, copy] of this.#documents) {
      if (!hashes.has(key)) this.#documents.delete(key);
      else if (hashes.get(key) === copy.hash) copy.confirmedAtMs = confirmedAtMs;
    }
  }
}

/** @throws `error`, unless it reports an outage and there is a copy. */
function serveCopy<Value>(copy: Copy<Value> | undefined, error: unknown): MirrorRead<Value> {
  if (copy === undefined || !(error instanceof Fault) || !isOutage(error)) throw error;
  return { value: copy.value, stale: { confirmedAtMs: copy.confirmedAtMs, cause: error.detail } };
}

/** A config-sync that was stopped has removed its registration, so it is unknown. */
function isOutage({ code, reason }: Fault): boolean {
  return code === 'unavailable' || code === 'deadline_exceeded' || reason === 'config_sync_unknown';
}
