/**
 * One routed read: its calls to brokers, their failover, and the order of their batches.
 *
 * 1. Every partition is always in one of four states: waiting, in a call, delivered, or unreachable. The last
 *    batch names the unreachable partitions as a gap.
 * 2. A call that fails is resumed from the batches that the consumer has received, so that nothing is
 *    repeated or omitted.
 * 3. A scan delivers its partitions in the requested order, which makes its consumers' floating-point sums
 *    independent of placement. Other kinds deliver batches as they arrive.
 * 4. A call reads at most one batch ahead of the consumer.
 */
import { Fault, type Clock, type FaultCode } from '@ringwatch/kernel';
import { MissingParts } from '@ringwatch/replica';
import type { Read, ReadContext, ReadKind, Reads } from '../partition-reader.ts';
import type { Refusal, ReplicaSource, SourceMessage } from '../replica-source.ts';
import type { ScanBatch } from '../scan-batch.ts';
import type { ReadProgress, Remainder } from './read-progress.ts';
import { ReplicaChoice, type Choice, type ReplicaAddress, type ReplicaDirectory } from './replica-choice.ts';
import { RequestSplitter } from './request-splitter.ts';
import { ROUTED_KINDS, type RoutedKind } from './routed-kinds.ts';
import { isSilence } from './silence.ts';
import { unreachableGap } from '../unreachable.ts';

/** The concurrent calls of one read. A scan may exceed it for the partition that its consumer waits for. */
export const CALLS_MAX = 16;
/** A call gets no further partition beyond this number of host ids, to stay within one gRPC message. */
const CALL_HOSTS_MAX = 8_192;
/** How often a read returns to a broker that has dropped one of its replicas during a call. */
const DROP_RETRIES_MAX = 8;
/** Faults of the request itself, which every replica would repeat. */
const REQUEST_FAULTS = new Set<FaultCode>(['invalid_argument', 'resource_exhausted']);

export interface FanOutOptions extends ReplicaDirectory {
  readonly clock: Clock;
  readonly partitionOf: (hostId: string) => number;
  readonly sourceOf: (replica: ReplicaAddress) => ReplicaSource;
}

interface Task<K extends ReadKind> extends Choice {
  readonly partition: number;
  readonly request: Reads[K]['request'];
}

interface Call<K extends ReadKind> {
  readonly replica: ReplicaAddress;
  readonly request: Reads[K]['request'];
  readonly messages: AsyncIterator<SourceMessage<K>>;
  /** Without the partitions that the broker has refused, or that a scan has completed. */
  partitions: readonly number[];
  /** Undefined until the consumer has received a batch. */
  progress?: ReadProgress<Reads[K]['request'], Reads[K]['batch']>;
  /** The outcome of the last pull, once it has settled. */
  next?: PromiseSettledResult<IteratorResult<SourceMessage<K>>> | undefined;
}

export class FanOut<K extends ReadKind> {
  readonly #kind: RoutedKind<K>;
  readonly #choice: ReplicaChoice;
  readonly #splitter: RequestSplitter;
  readonly #closed = new AbortController();
  readonly #calls = new Set<Call<K>>();
  readonly #unreachable = new Set<number>();
  /** For a scan: the partitions that are neither delivered nor unreachable, in order. Otherwise empty. */
  readonly #order: Set<number>;
  readonly #positions: ReadonlyMap<number, number>;
  #waiting: Task<K>[] = [];
  #dropRetries = 0;
  #wake = (): void => undefined;

  constructor(
    private readonly read: Read<K>,
    private readonly context: ReadContext,
    private readonly options: FanOutOptions,
  ) {
    this.#kind = ROUTED_KINDS[read.kind];
    this.#choice = new ReplicaChoice(options, this.#kind.reusesBrokers);
    this.#splitter = new RequestSplitter(options.partitionOf);
    this.#order = new Set(read.kind === 'scan' ? read.partitions : []);
    this.#positions = new Map(read.partitions.map((partition, position) => [partition, position]));
  }

  async *batches(): AsyncGenerator<Reads[K]['batch']> {
    const { signal } = this.context;
    const abort = (): void => (this.#closed.abort(signal.reason), this.#wake());
    signal.addEventListener('abort', abort);
    try {
      this.#enqueue(this.read);
      while (this.#calls.size + this.#waiting.length > 0) {
        signal.throwIfAborted();
        this.#startCalls();
        const call = [...this.#calls].find((one) => this.#isDue(one));
        if (call === undefined) await new Promise<void>((resolve) => (this.#wake = resolve));
        else yield* this.#handle(call);
      }
      signal.throwIfAborted();
      if (this.#unreachable.size > 0)
        yield { ...this.#emptyBatch(), gaps: [unreachableGap([...this.#unreachable])] };
    } finally {
      signal.removeEventListener('abort', abort);
      this.#closed.abort();
      for (const { messages } of this.#calls) messages.return?.().catch(() => undefined);
    }
  }

  /** The partition whose batches the consumer of a scan needs next. */
  get #head(): number | undefined {
    return this.#order.values().next().value;
  }

  #enqueue({ partitions, request }: Remainder<Reads[K]['request']>): void {
    for (const partition of partitions) {
      const choice = this.#choice.choose(partition);
      if (choice === undefined) {
        this.#unreachable.add(partition);
        this.#order.delete(partition);
      } else this.#waiting.push({ ...choice, partition, request });
    }
    const positionOf = ({ partition }: Task<K>): number => this.#positions.get(partition) ?? 0;
    this.#waiting.sort((a, b) => positionOf(a) - positionOf(b));
  }

  /** Starts one call for the first waiting task and all tasks that can share it, while there is capacity. */
  #startCalls(): void {
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      if (this.#calls.size >= CALLS_MAX && first.partition !== this.#head) return;
      const tasks = this.#takeTasksLike(first);
      const [{ kind }, { replica }] = [this.read, first];
      const partitions = tasks.map(({ partition }) => partition);
      const request = this.#splitter.narrow(first.request, partitions);
      const gaps = new MissingParts();
      for (const { degraded } of tasks) gaps.add(degraded?.gaps ?? []);
      const read = { kind, partitions, request, lastResortGaps: first.degraded && gaps.all };
      const context = { ...this.context, signal: this.#closed.signal };
      const messages = this.options.sourceOf(replica).serve(read, context)[Symbol.asyncIterator]();
      const call = { replica, request, messages, partitions };
      this.#calls.add(call);
      this.#pull(call);
    }
  }

  #takeTasksLike({ replica, request, degraded }: Task<K>): Task<K>[] {
    const [taken, left] = [[] as Task<K>[], [] as Task<K>[]];
    // A scan's call stays open until its last partition's turn, so it must not reach past a broker that
    // has no capacity yet.
    const brokers = new Set<string>();
    let hosts = 0;
    for (const task of this.#waiting) {
      brokers.add(task.replica.id);
      const isAlike =
        task.replica.id === replica.id && task.request === request && !task.degraded === !degraded;
      if (isAlike) hosts += this.#splitter.countOf(request, task.partition);
      const isNear = this.#order.size === 0 || this.#calls.size + brokers.size <= CALLS_MAX;
      (isAlike && (taken.length === 0 || (isNear && hosts <= CALL_HOSTS_MAX)) ? taken : left).push(task);
    }
    this.#waiting = left;
    return taken;
  }

  #pull(call: Call<K>): void {
    call.next = undefined;
    void Promise.allSettled([call.messages.next()]).then(([next]) => {
      call.next = next;
      this.#wake();
    });
  }

  /** Only a scan's batches wait for their turn. Refusals, endings and failures are handled at once. */
  #isDue({ next, partitions }: Call<K>): boolean {
    if (next === undefined) return false;
    const isBatch = next.status === 'fulfilled' && next.value.done !== true && 'batch' in next.value.value;
    return !isBatch || this.#head === undefined || partitions[0] === this.#head;
  }

  *#handle(call: Call<K>): Generator<Reads[K]['batch']> {
    const next = call.next as NonNullable<Call<K>['next']>;
    if (next.status === 'rejected') return yield* this.#failOver(call, next.reason);
    if (next.value.done === true) return void this.#calls.delete(call);
    const message = next.value.value;
    this.#pull(call);
    if ('refusals' in message) return this.#reroute(call, message.refusals);
    call.progress ??= this.#kind.progress(call.request, call.partitions, this.options.partitionOf);
    call.progress.record(message.batch);
    const { completes } = message.batch as Partial<ScanBatch>;
    if (completes !== undefined) {
      this.#order.delete(completes);
      call.partitions = call.partitions.slice(1);
    }
    yield message.batch;
  }

  #reroute(call: Call<K>, refusals: readonly Refusal[]): void {
    for (const { partition, degraded } of refusals) this.#choice.reject(partition, call.replica, degraded);
    const refused = refusals.map(({ partition }) => partition);
    call.partitions = call.partitions.filter((partition) => !refused.includes(partition));
    this.#enqueue({ partitions: refused, request: call.request });
  }

  *#failOver(call: Call<K>, error: unknown): Generator<Reads[K]['batch']> {
    if (!(error instanceof Fault) || REQUEST_FAULTS.has(error.code)) throw error;
    this.#calls.delete(call);
    const wasDelivering = this.#head !== undefined && call.partitions[0] === this.#head;
    // The broker still serves its other partitions, and will refuse the partition that it has dropped.
    const isRetried = error.reason === 'partition_not_hosted' && this.#dropRetries++ < DROP_RETRIES_MAX;
    for (const partition of call.partitions) {
      if (isSilence(error)) this.#choice.recordTimeout(partition, call.replica);
      else if (!isRetried) this.#choice.reject(partition, call.replica);
    }
    for (const remainder of call.progress?.remainders() ?? [call]) this.#enqueue(remainder);
    if (wasDelivering && call.progress !== undefined) yield { ...this.#emptyBatch(), discardsOpenHost: true };
  }

  #emptyBatch(): Reads[K]['batch'] {
    const content = this.#kind.empty(this.options.clock.nowMs());
    return { ...content, gaps: [], stalenessMs: 0 };
  }
}
