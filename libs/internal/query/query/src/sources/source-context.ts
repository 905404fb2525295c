/** Everything that a source uses of a running query: the read port, its limits, gaps and cancellation. */
import { xxh32 } from '@ringwatch/hash-ring';
import type { EvaluateOptions } from '@ringwatch/promql';
import { MissingParts, type Missing } from '@ringwatch/replica';
import type { Steps } from '@ringwatch/series-index';
import type { PartitionReader, ReadKind, Reads } from '../port/partition-reader.ts';
import type { MemoryAccount } from '../runtime/memory-budget.ts';
import { limitFault, type QueryLimits } from '../runtime/query-limits.ts';
import { SMALL_WORK_MAX, type QueryTicket } from '../runtime/query-scheduler.ts';
import type { QueryProfile } from './query-profile.ts';

/** The work that one batch counts as, besides its content: two messages and a time slice. */
const BATCH_WORK = 50_000;
/** A routed scan has a batch per partition, which must not make a small query count as large. */
const PARTITION_WORK = 2_000;

/** The most series that a query has selected at once, and all samples that it has read. */
export interface QueryCost {
  series: number;
  samples: number;
}

export interface SourceContextOptions {
  /** Is updated while the query runs, also by its nested contexts. */
  readonly cost?: QueryCost;
  readonly reader: PartitionReader;
  readonly partitionCount: number;
  readonly limits: QueryLimits;
  readonly signal: AbortSignal;
  readonly ticket: Pick<QueryTicket, 'work' | 'checkpoint'>;
  /** The query's part of the broker's memory budget. Light queries and loads of the head have none. */
  readonly memory?: Pick<MemoryAccount, 'hold' | 'reach'>;
  readonly profile?: QueryProfile | undefined;
  /** The broker's time in Unix milliseconds. Default: the system's time. */
  readonly nowMs?: () => number;
  readonly hasAliases?: boolean | undefined;
  readonly remotePartitions?: readonly number[] | undefined;
  readonly isRule?: boolean | undefined;
  /** Called with the description of each gap that corrupt data causes. */
  readonly onCorrupt?: ((detail: string) => void) | undefined;
  /** Restricts all reads to these partitions. */
  readonly partitions?: readonly number[] | undefined;
}

export class SourceContext {
  readonly limits: QueryLimits;
  /** Aborts when the caller leaves or the query times out. */
  readonly signal: AbortSignal;
  /** Undefined unless the request has `explain`. */
  readonly profile: QueryProfile | undefined;
  readonly nowMs: () => number;
  /** Whether the agent's series also have node exporter's names. */
  readonly hasAliases: boolean;
  /** The partitions that other brokers evaluate. Empty if push-down is off. */
  readonly remotePartitions: readonly number[];
  readonly isRule: boolean;
  /** The highest staleness of any batch. */
  stalenessMs = 0;
  readonly #gaps = new MissingParts();
  readonly #cost: QueryCost;
  #series = 0;
  #samples = 0;

  constructor(private readonly options: SourceContextOptions) {
    this.#cost = options.cost ?? { series: 0, samples: 0 };
    this.limits = options.limits;
    this.signal = options.signal;
    this.profile = options.profile;
    this.nowMs = options.nowMs ?? Date.now;
    this.hasAliases = options.hasAliases ?? false;
    this.remotePartitions = options.remotePartitions ?? [];
    this.isRule = options.isRule ?? false;
  }

  /** A context with other options, and with its own counts and gaps. */
  with(changes: Partial<SourceContextOptions>): SourceContext {
    return new SourceContext({ ...this.options, ...changes });
  }

  /** The gaps of all reads so far, merged by cause. */
  get gaps(): readonly Missing[] {
    return this.#gaps.all;
  }

  /** The samples read so far. */
  get samplesRead(): number {
    return this.#samples;
  }

  /** The series selected so far. */
  get seriesRead(): number {
    return this.#series;
  }

  /** The work so far, as the scheduler counts it. */
  get work(): number {
    return this.options.ticket.work;
  }

  /** Whether the query has the slot of a large query. */
  get isLarge(): boolean {
    return this.work > SMALL_WORK_MAX;
  }

  /** Subjects a PromQL evaluation to the query's limits, scheduling and cancellation. */
  get evaluationOptions(): Pick<EvaluateOptions, 'limits' | 'signal' | 'checkpoint' | 'onHold'> {
    const { limits, signal, memory } = this.options;
    return { limits, signal, checkpoint: (work) => this.checkpoint(work), onHold: memory?.hold };
  }

  addGaps(gaps: readonly Missing[]): void {
    this.#gaps.add(gaps);
    for (const { cause, why } of gaps) if (cause === 'corrupt') this.options.onCorrupt?.(why);
  }

  /** As {@link addGaps}, for gaps that another broker has found. That broker records its own corruption. */
  addPeerGaps(gaps: readonly Missing[]): void {
    this.#gaps.add(gaps);
  }

  partitionOf(hostId: string): number {
    return xxh32(hostId) % this.options.partitionCount;
  }

  /** The partitions of `hostIds`, or all partitions, in ascending order. */
  partitionsOf(hostIds: readonly string[] | undefined): number[] {
    const { partitions } = this.options;
    const all = this.#allPartitionsOf(hostIds);
    return partitions === undefined ? all : all.filter((partition) => partitions.includes(partition));
  }

  #allPartitionsOf(hostIds: readonly string[] | undefined): number[] {
    if (hostIds !== undefined)
      return [...new Set(hostIds.map((hostId) => this.partitionOf(hostId)))].sort((a, b) => a - b);
    const all: number[] = [];
    for (let partition = 0; partition < this.options.partitionCount; partition++) all.push(partition);
    return all;
  }

  /** Reads the {@link partitionsOf} the hosts, or those of them in `within`, and records their gaps. */
  async *read<K extends ReadKind>(
    kind: K,
    request: Reads[K]['request'],
    hostIds?: readonly string[],
    within?: readonly number[],
  ): AsyncGenerator<Reads[K]['batch']> {
    for await (const batch of this.probe(kind, request, hostIds, within)) {
      this.#gaps.add(batch.gaps);
      this.stalenessMs = Math.max(this.stalenessMs, batch.stalenessMs);
      await this.checkpoint('completes' in batch ? PARTITION_WORK : BATCH_WORK);
      yield batch;
    }
  }

  /** As {@link read}, for a read whose gaps are not gaps of the result. */
  probe<K extends ReadKind>(
    kind: K,
    request: Reads[K]['request'],
    hostIds?: readonly string[],
    within?: readonly number[],
  ): AsyncIterable<Reads[K]['batch']> {
    const { reader, ticket } = this.options;
    const partitions = this.partitionsOf(hostIds).filter(
      (partition) => within?.includes(partition) !== false,
    );
    const context = { signal: this.signal, work: () => ticket.work };
    const batches = reader.read({ kind, partitions, request }, context);
    return this.profile?.watch(kind, batches, 'pasts' in request ? 'pasts' : kind) ?? batches;
  }

  /**
   * Call this at least every millisecond, with the samples processed since the last call, and await the
   * result.
   * @throws the signal's reason after an abort.
   */
  checkpoint(work: number): Promise<void> | undefined {
    const pause = this.options.ticket.checkpoint(work);
    return pause && (this.profile?.queued(pause) ?? pause);
  }

  /** Runs a computation with a checkpoint after each step. @returns a promise only if it had to pause. */
  run(steps: Steps<void>): Promise<void> | undefined {
    for (let step = steps.next(); step.done !== true; step = steps.next()) {
      const pause = this.checkpoint(step.value);
      if (pause !== undefined) return pause.then(() => this.run(steps));
    }
    return undefined;
  }

  /** Counts samples that were read from the head. @throws {Fault} at a limit. */
  countHeadSamples(samples: number): void {
    this.countSamples(samples);
    this.profile?.addHeadSamples(samples);
  }

  /** @throws {Fault} when the query has now selected too many series. */
  countSeries(count: number): void {
    this.#series += count;
    this.#cost.series = Math.max(this.#cost.series, this.#series);
    if (this.profile !== undefined) this.profile.series = Math.max(this.profile.series, this.#series);
    if (this.#series > this.limits.seriesMax) throw limitFault(this.limits, 'seriesMax');
  }

  /** @throws {Fault} when the query has now decoded too many samples. */
  countSamples(count: number): void {
    this.#samples += count;
    this.#cost.samples += count;
    if (this.profile !== undefined) this.profile.samples += count;
    if (this.#samples > this.limits.samplesMax) throw limitFault(this.limits, 'samplesMax');
  }

  /** Call it before the same series are selected again for other steps. */
  resetSeries(count = 0): void {
    this.#series = count;
  }

  /** Call it before the evaluation starts over. */
  resetSamples(count = 0): void {
    this.#samples = count;
  }

  /** Charges a buffer to the memory budget. @throws {Fault} when `bytes` is more than a query may hold. */
  checkMemory(bytes: number): void {
    if (bytes > this.limits.memoryBytesMax) throw limitFault(this.limits, 'memoryBytesMax');
    this.options.memory?.reach(bytes);
  }
}
