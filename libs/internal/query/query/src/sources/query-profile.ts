/** Collects the explanation of a query: where its time went, and which storage tiers and caches answered. */
import type { Clock } from '@ringwatch/kernel';
import { RowRank } from '@ringwatch/replica';
import { hoursInPart } from '../model/rollup-request.ts';
import type { ReadKind, Reads } from '../port/partition-reader.ts';
import type { ScanBatch } from '../port/scan-batch.ts';
import type { SummaryBatch } from '../port/summary-batch.ts';

type Counts = Record<string, number>;

export class QueryProfile {
  readonly #startedMs: number;
  readonly #reads: Record<string, { count: number; waitMs: number }> = {};
  readonly #tiers = {
    headSamples: 0,
    logReports: 0,
    rawReports: 0,
    chunks: 0,
    chunkBytes: 0,
    summaries: 0,
    rollupHours: 0,
    pages: 0,
    pageBytes: 0,
    blocks: 0,
    blockBytes: 0,
    rollupMinutes: 0,
  };
  readonly #chunkCache = { hits: 0, misses: 0 };
  #resultCache: object | undefined;
  #pushDown: { results: number; declined: string[] } | undefined;
  #queuedMs = 0;
  #encodeMs = 0;
  /** Reads may overlap, so the query's waiting time counts from the first open wait to the last. */
  #waits = 0;
  #waitMs = 0;
  series = 0;
  samples = 0;

  constructor(private readonly clock: Pick<Clock, 'monotonicMs'>) {
    this.#startedMs = clock.monotonicMs();
  }

  /** Returns a profile if the request has `explain`. */
  static of(request: unknown, clock: Pick<Clock, 'monotonicMs'>): QueryProfile | undefined {
    const { explain } = (request ?? {}) as { readonly explain?: boolean };
    return explain === true ? new QueryProfile(clock) : undefined;
  }

  /** Passes the batches of a read on, and records their content and the time spent waiting for them. */
  async *watch<K extends ReadKind>(
    kind: K,
    batches: AsyncIterable<Reads[K]['batch']>,
    name: string = kind,
  ): AsyncGenerator<Reads[K]['batch']> {
    const read = (this.#reads[name] ??= { count: 0, waitMs: 0 });
    const wait = (change: 1 | -1): void => {
      const signedMs = -change * this.clock.monotonicMs();
      read.waitMs += signedMs;
      if ((this.#waits += change) === Math.max(0, change)) this.#waitMs += signedMs;
    };
    read.count++;
    let isWaiting = true;
    wait(1);
    try {
      for await (const batch of batches) {
        wait(-1);
        isWaiting = false;
        if (kind === 'scan') this.#addScan(batch as ScanBatch);
        else if (kind === 'summaries' || kind === 'rollups') this.#addPieces(batch as SummaryBatch);
        yield batch;
        wait(1);
        isWaiting = true;
      }
    } finally {
      if (isWaiting) wait(-1);
    }
  }

  /** Records a pause in which other queries run. */
  async queued(pause: Promise<void>): Promise<void> {
    const fromMs = this.clock.monotonicMs();
    await pause;
    this.#queuedMs += this.clock.monotonicMs() - fromMs;
  }

  async encoding(encode: () => Promise<void>): Promise<void> {
    const fromMs = this.clock.monotonicMs() - this.#queuedMs;
    await encode();
    this.#encodeMs += this.clock.monotonicMs() - this.#queuedMs - fromMs;
  }

  addHeadSamples(count: number): void {
    this.#tiers.headSamples += count;
  }

  addRollupHours(count: number): void {
    this.#tiers.rollupHours += count;
  }

  addBlocks(count: number, bytes: number, rollupMinutes: number): void {
    this.#tiers.rollupMinutes += rollupMinutes;
    this.#tiers.blocks += count;
    this.#tiers.blockBytes += bytes;
  }

  /** Adds the data that another broker read for this query. */
  addPeerReads(explanation: string): void {
    const { tiers, chunkCache } = JSON.parse(explanation) as Record<'tiers' | 'chunkCache', Counts>;
    addCounts(this.#tiers, tiers);
    addCounts(this.#chunkCache, chunkCache);
  }

  addFragment(explanation: string): void {
    this.addPeerReads(explanation);
    this.#pushDown ??= { results: 0, declined: [] };
    this.#pushDown.results++;
  }

  declinePushDown(reason: string): void {
    this.#pushDown ??= { results: 0, declined: [] };
    if (!this.#pushDown.declined.includes(reason)) this.#pushDown.declined.push(reason);
  }

  bypassResultCache(reason: string): void {
    this.#resultCache = { outcome: 'bypass', reason };
  }

  useResultCache(cachedSteps: number, evaluatedSteps: number): void {
    const outcome = cachedSteps === 0 ? 'miss' : evaluatedSteps === 0 ? 'hit' : 'partial';
    this.#resultCache = { outcome, cachedSteps, evaluatedSteps };
  }

  /** Returns the result with the explanation as its field `explanation`, or that of its `end`. */
  attachTo<T extends object>(result: T): T {
    const totalMs = this.clock.monotonicMs() - this.#startedMs;
    const [readMs, queuedMs, encodeMs] = [this.#waitMs, this.#queuedMs, this.#encodeMs];
    const computeMs = Math.max(0, totalMs - readMs - queuedMs - encodeMs);
    const { series, samples } = this;
    const explanation = JSON.stringify(
      {
        totalMs,
        readMs,
        queuedMs,
        computeMs,
        encodeMs,
        series,
        samples,
        reads: this.#reads,
        tiers: this.#tiers,
        resultCache: this.#resultCache,
        chunkCache: this.#chunkCache,
        pushDown: this.#pushDown,
      },
      (name, value: unknown) => (name.endsWith('Ms') ? Number((value as number).toFixed(2)) : value),
    );
    return 'end' in result && typeof result.end === 'object'
      ? { ...result, end: { ...result.end, explanation } }
      : { ...result, explanation };
  }

  #addScan({ hosts, bytes, chunkCache }: ScanBatch): void {
    const tiers = this.#tiers;
    tiers.chunkBytes += bytes.length;
    this.#chunkCache.hits += chunkCache?.hits ?? 0;
    this.#chunkCache.misses += chunkCache?.misses ?? 0;
    for (const { chunkBytes, runs, imported, rollups } of hosts) {
      if (rollups !== undefined) tiers.rollupHours += hoursInPart(rollups);
      tiers.pages += imported?.pages.length ?? 0;
      tiers.pageBytes += imported?.bytes.length ?? 0;
      tiers.chunks += chunkBytes.length;
      for (const { rank, rows } of runs)
        tiers[rank === RowRank.log || rank === RowRank.logLate ? 'logReports' : 'rawReports'] += rows;
    }
  }

  #addPieces({ pieces }: SummaryBatch): void {
    for (const piece of pieces) {
      if (piece.kind === 'window') this.#tiers.summaries++;
      else if (piece.kind === 'hours') this.#tiers.rollupHours += piece.hours.length;
    }
  }
}

function addCounts(totals: Counts, added: Counts): void {
  for (const [name, total] of Object.entries(totals)) totals[name] = total + (added[name] ?? 0);
}
