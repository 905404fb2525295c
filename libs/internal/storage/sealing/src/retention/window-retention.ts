/**
 * Gives the windows of one partition in one storage tier the applied retention.
 *
 * 1. A longer retention is applied at once, because its data is still expiring.
 * 2. A shorter retention is applied after the rollups of the hours that it expires.
 * 3. A host that fails does not stop the others, so a full Redis frees all that it can.
 */
import { TimeSlices, toFault, type Fault } from '@ringwatch/kernel';
import { isStoreFull, type StoredLifetimes } from '@ringwatch/metrics-store';
import { findBounds, type HostRecord, type RetentionBounds } from '@ringwatch/partition';
import { windowsOf } from '@ringwatch/replica';
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';
import { rollUpReports, rollUpSamples, type FlushedTier, type RangeMs } from './missing-rollups.ts';
import type { RetentionPolicy } from './retention-policy.ts';

/** The hours that expire within this time get their rollups too. */
const EXPIRING_MS = 2 * HOUR_MS;

export interface WindowRetentionOptions extends FlushedTier {
  readonly lifetimes: StoredLifetimes;
  /** @throws {Fault} once this replica must stop the work. */
  readonly policy: () => RetentionPolicy;
}

export class WindowRetention {
  readonly #slices: TimeSlices;
  #refusal: Fault | undefined;

  constructor(private readonly options: WindowRetentionOptions) {
    this.#slices = new TimeSlices(options.clock);
  }

  /** @throws {Fault} unless every host is done. A repetition is idempotent. */
  async run(): Promise<void> {
    const { replica, lifetimes } = this.options;
    const expiring = new Map<HostRecord, RangeMs>();
    for (const host of Array.from(replica.state.hosts.values())) {
      const spans = await lifetimes.list(host.hostId, this.#end);
      const startMs = spans.reduce((oldest, { firstMs }) => Math.min(oldest, firstMs), Infinity);
      const { maxMs } = this.#boundsOf(host);
      const endMs = Math.min(replica.nowMs, hourStartMs(replica.nowMs - maxMs) + EXPIRING_MS);
      const isShortened = spans.some(({ lifetimeSeconds }) => lifetimeSeconds > Math.ceil(maxMs / 1_000));
      if (isShortened && startMs < endMs) expiring.set(host, { startMs, endMs });
      else if (spans.length > 0) await this.#unlessFull(() => this.#change(host));
      await this.#slices.pause();
    }
    if (expiring.size > 0) await this.#expire(expiring);
    if (this.#refusal !== undefined) throw this.#refusal;
    if (replica.targets.isShared) await this.#renewRollups();
  }

  get #end(): number {
    return (this.options.policy().applied.untilMs + 1) / 1_000;
  }

  /** Invariant 2. */
  async #expire(expiring: ReadonlyMap<HostRecord, RangeMs>): Promise<void> {
    const all = [...expiring.values()].reduce((a, b) => ({
      startMs: Math.min(a.startMs, b.startMs),
      endMs: Math.max(a.endMs, b.endMs),
    }));
    await rollUpReports(this.options, all);
    for (const [host, range] of expiring) {
      await this.#unlessFull(async () => {
        await rollUpSamples(this.options, host, range);
        await this.#change(host);
      });
      await this.#slices.pause();
    }
    if (this.#refusal === undefined) await this.#removeSummaries(all.startMs);
  }

  #change(host: HostRecord): Promise<void> {
    return this.options.lifetimes.change(host.hostId, { ...this.#boundsOf(host), end: this.#end });
  }

  /** The rollups of rewritten pages count as outdated, so queries would read the samples instead. */
  async #renewRollups(): Promise<void> {
    const { state, nowMs } = this.options.replica;
    const range = { startMs: 0, endMs: hourStartMs(nowMs) };
    for (const host of Array.from(state.hosts.values()))
      if (state.routes.bucketOf(host.hostId) === undefined) await rollUpSamples(this.options, host, range);
  }

  /** Summaries are derived data, and would otherwise stay for their former retention. */
  async #removeSummaries(startMs: number): Promise<void> {
    const {
      replica,
      target: { summaries },
      policy,
    } = this.options;
    const longestMs = Math.max(...policy().inForce.map(({ historyMs }) => historyMs));
    const endMs = replica.certainMs - longestMs - EXPIRING_MS;
    for (let hourMs = hourStartMs(startMs); hourMs < endMs; hourMs += HOUR_MS)
      await summaries?.invalidate(windowsOf(hourMs / 1_000, summaries.windowSeconds));
  }

  #boundsOf({ hostId }: HostRecord): RetentionBounds {
    const { applied, inForce } = this.options.policy();
    return findBounds(applied, inForce, hostId, this.options.lifetimes.field);
  }

  /** Invariant 3. An outage ends the work, because each further host would wait for the same timeout. */
  async #unlessFull(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!isStoreFull(error)) throw error;
      this.#refusal ??= toFault(error);
    }
  }
}
