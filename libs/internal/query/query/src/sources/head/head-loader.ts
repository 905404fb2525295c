/**
 * Fills the head in the background with the data that did not arrive through the feed. It scans the
 * origins of a new head or host, and later the origins that a query had to scan.
 */
import { Fault } from '@ringwatch/kernel';
import { SampleBuffer, WINDOW_MS, type TimeSpan } from '@ringwatch/series-index';
import type { SourceContext } from '../source-context.ts';
import type { HostedHead, HostOrigin } from './host-origin.ts';
import { loadKeys, loadSamples } from './origin-loads.ts';

const ORIGINS_PER_READ = { reports: 256, imported: 32, new: 128 };
/** The delay before an origin is loaded again. It doubles while loads fail or are invalidated. */
const RETRY_MS = { first: 1_000, max: 300_000 };

/** Rules and the default pages read at most this far back. */
const NEWEST_MS = 15 * 60_000;

/** The requested origins of each head, with the start of the range that a query needed. */
type Queue = Map<HostedHead, Map<HostOrigin, number>>;

export interface HeadLoaderOptions {
  readonly context: () => SourceContext;
  readonly nowMs: () => number;
  readonly hasSpareMemory: () => boolean;
  readonly onGrown: () => void;
}

export class HeadLoader {
  readonly #requests: Queue = new Map();
  /** The origins of new heads, whose newest samples precede all other loads. */
  readonly #newest: Queue = new Map();
  readonly #attempts = new WeakMap<HostOrigin, { readonly atMs: number; readonly delayMs: number }>();
  /** The origins whose last read had corrupt data or passed a limit. Each is read alone from then on. */
  readonly #suspects = new WeakSet<HostOrigin>();
  #running: Promise<void> | undefined;
  /** The queue of the batch that is being loaded. */
  #current: Queue | undefined;

  constructor(private readonly options: HeadLoaderOptions) {}

  /** True until the loads of {@link preloadNewestFirst} have read the last minutes, or have failed to. */
  get isLoadingNewest(): boolean {
    return this.#newest.size > 0 || this.#current === this.#newest;
  }

  /** Resolves when no load is left. */
  async idle(): Promise<void> {
    await this.#running;
  }

  /** Asks for the origin's recent samples, and for its series from `startMs` on. */
  request(origin: HostOrigin, startMs: number, nowMs: number): void {
    if (!lacksSamples(origin) && startMs >= origin.indexedFromMs) return;
    const isAdmitted =
      this.#requests.get(origin.head)?.has(origin) === true || this.#beginAttempt(origin, nowMs);
    if (isAdmitted) this.#enqueue(this.#requests, origin, startMs);
  }

  /** Asks for the recent samples of the origins. */
  preload(origins: readonly HostOrigin[]): void {
    for (const origin of origins) if (lacksSamples(origin)) this.#enqueue(this.#requests, origin, Infinity);
  }

  /** As {@link preload}, but the last minutes of all such origins come first. */
  preloadNewestFirst(origins: readonly HostOrigin[]): void {
    for (const origin of origins) if (lacksSamples(origin)) this.#enqueue(this.#newest, origin, Infinity);
    this.preload(origins);
  }

  #enqueue(queue: Queue, origin: HostOrigin, startMs: number): void {
    const requests = queue.getOrInsertComputed(origin.head, () => new Map<HostOrigin, number>());
    requests.set(origin, Math.min(startMs, requests.get(origin) ?? startMs));
    this.#running ??= Promise.resolve().then(() => this.#run());
  }

  /** @returns false if the previous attempt is too recent. */
  #beginAttempt(origin: HostOrigin, nowMs: number): boolean {
    const { atMs = -Infinity, delayMs = 0 } = this.#attempts.get(origin) ?? {};
    const elapsedMs = Math.abs(nowMs - atMs);
    if (elapsedMs < delayMs) return false;
    const nextMs = elapsedMs > 2 * RETRY_MS.max ? RETRY_MS.first : Math.min(2 * delayMs, RETRY_MS.max);
    this.#attempts.set(origin, { atMs: nowMs, delayMs: nextMs });
    return true;
  }

  async #run(): Promise<void> {
    while (this.#newest.size + this.#requests.size > 0) {
      const queue = this.#newest.size > 0 ? this.#newest : this.#requests;
      this.#current = queue;
      const [head, requests] = queue.entries().next().value as [HostedHead, Map<HostOrigin, number>];
      const batch = this.#takeBatch(requests);
      // The head moves to the end of the map, so that partitions take turns.
      queue.delete(head);
      if (!head.isReady) continue;
      if (requests.size > 0) queue.set(head, requests);
      for (const origin of batch.keys()) if (origin.isRemoved) batch.delete(origin);
      await (queue === this.#newest ? this.#loadNewest(head, batch) : this.#loadRequested(head, batch));
    }
    this.#current = undefined;
    this.#running = undefined;
  }

  #loadNewest(head: HostedHead, batch: ReadonlyMap<HostOrigin, number>): Promise<void> {
    const windowMs = Math.floor((this.options.nowMs() - NEWEST_MS) / WINDOW_MS) * WINDOW_MS;
    const startMs = Math.max(head.floorMs, windowMs);
    const origins = [...batch.keys()].filter(({ completeFromMs: fromMs }) => fromMs > startMs);
    return this.#load(origins, startMs, 'samples');
  }

  async #loadRequested(head: HostedHead, batch: ReadonlyMap<HostOrigin, number>): Promise<void> {
    const origins = [...batch.keys()];
    await this.#load(origins.filter(lacksSamples), head.floorMs, 'samples');
    const unindexed = origins.filter((origin) => (batch.get(origin) as number) < origin.indexedFromMs);
    const startMs = Math.min(...unindexed.map((origin) => batch.get(origin) as number));
    if (startMs < head.floorMs && this.options.hasSpareMemory())
      await this.#load(unindexed, startMs, 'series');
  }

  /** The origins of a batch have the same {@link kindOf}. */
  #takeBatch(requests: Map<HostOrigin, number>): Map<HostOrigin, number> {
    const batch = new Map<HostOrigin, number>();
    const [first] = requests.keys();
    const sizeMax = ORIGINS_PER_READ[kindOf(first as HostOrigin)];
    for (const [origin, startMs] of requests) {
      const isSuspect = this.#suspects.has(origin);
      const isSameKind = kindOf(origin) === kindOf(first as HostOrigin);
      if (!isSameKind || (isSuspect && origin !== first)) continue;
      requests.delete(origin);
      batch.set(origin, startMs);
      if (isSuspect || batch.size === sizeMax) break;
    }
    return batch;
  }

  async #load(origins: readonly HostOrigin[], startMs: number, what: 'samples' | 'series'): Promise<void> {
    if (origins.length === 0) return;
    const context = this.options.context();
    const ends = origins.map((origin) => (what === 'samples' ? origin.completeFromMs : origin.indexedFromMs));
    const span = { startMs, endMs: Math.max(...ends) - 1 };
    const onGrown = (): void => {
      this.options.onGrown();
      const { head } = origins[0] as HostOrigin;
      const hasRoom = what === 'samples' ? head.floorMs !== Infinity : this.options.hasSpareMemory();
      if (!head.isReady || !hasRoom) throw new Fault('cancelled', 'the head has no memory for the load');
    };
    const load = { context, span, nowMs: this.options.nowMs(), origins, buffer: new SampleBuffer(), onGrown };
    for (const origin of origins) origin.beginLoad();
    try {
      await (what === 'samples' ? loadSamples(load) : loadKeys(load));
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      // Queries keep scanning these origins, and report the fault if it affects them.
      if (error.code === 'out_of_range') for (const origin of origins) this.#suspects.add(origin);
      return;
    }
    const isCorrupt = context.gaps.some(({ cause }) => cause === 'corrupt');
    const fromMs = completeFromMs(context, span);
    for (const origin of origins) {
      origin.endLoad(fromMs, what);
      origin.head.resetBounds();
      if (isCorrupt) this.#suspects.add(origin);
    }
  }
}

/** A new imported origin needs only the store's history, which is usually empty. */
function kindOf({ target, hasWholeLog }: HostOrigin): keyof typeof ORIGINS_PER_READ {
  if (target !== undefined) return 'reports';
  return hasWholeLog ? 'new' : 'imported';
}

function lacksSamples({ completeFromMs: fromMs, head }: HostOrigin): boolean {
  return fromMs > head.floorMs;
}

/** The time from which a read was complete. */
function completeFromMs({ gaps, stalenessMs }: SourceContext, { startMs }: TimeSpan): number {
  if (stalenessMs > 0) return Infinity;
  return Math.max(startMs, ...gaps.map(({ to = Infinity }) => Math.ceil(to * 1_000) + 1));
}
