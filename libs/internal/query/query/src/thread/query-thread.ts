/**
 * Runs queries in a thread of their own, so that they do not delay acknowledgements.
 *
 * 1. The thread starts with the head or the first query. If it crashes or hangs, its queries fail, and the
 *    next query starts a new thread.
 * 2. A query that is cancelled or times out fails at once, and its reads stop at once. Its evaluation stops
 *    at the end of the current time slice.
 */
import { setFlagsFromString } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import type { PartitionReader } from '../port/partition-reader.ts';
import type { CacheUsage } from '../runtime/cache-usage.ts';
import { limitFault } from '../runtime/query-limits.ts';
import type { FeedBatch } from '../sources/head/feed-protocol.ts';
import { HeadFeed, type HeadSources } from '../sources/head/head-feed.ts';
import type { HeadUsage } from '../sources/head/head.ts';
import type { QueryCost } from '../sources/source-context.ts';
import type { Queries, QueryKind } from './query-kinds.ts';
import { ReadRelay } from './read-relay.ts';
import type { FinishedQuery } from './slow-query-log.ts';
import {
  fromPlainFault,
  isQueryPart,
  LOADER_QUERY,
  type FromQueryThread,
  type ThreadPort,
  type ThreadSettings,
  type ToQueryThread,
} from './thread-protocol.ts';

/** Queries that run or wait at once. */
export const QUERIES_MAX = 1_000;
/** A thread that has not confirmed a cancellation after this many checks, a second apart, is replaced. */
const HUNG_CHECKS = 10;
const NO_HEAD: HeadUsage = { bytes: 0, series: 0, seconds: 0, evictedPartitions: 0 };
const MIB = 1024 * 1024;
/** The heap for code and small queries, besides the memory budget of the queries. */
const HEAP_BASE_MIB = 512;
/** Dead arrays of samples keep their memory until a minor collection, so these must be frequent. */
const YOUNG_HEAP_MIB = 12;
/** A third of that. With V8's first size, a rule's series would survive into the old generation. */
const SEMI_SPACE_MIB = 4;

export interface QueryWorker extends ThreadPort<FromQueryThread, ToQueryThread> {
  once(event: 'error' | 'exit', listener: (cause: unknown) => void): unknown;
  terminate(): Promise<unknown>;
}

export interface QueryThreadOptions extends Omit<ThreadSettings, 'hasBlocks' | 'headLimitBytes'> {
  readonly reader: PartitionReader;
  /** The size to which the head may grow now. Default: `headBytes`. */
  readonly headLimit?: () => number;
  /**
   * Keeps the files of the history blocks until the returned function is called. Undefined: there are none.
   */
  readonly holdBlocks?: (() => () => void) | undefined;
  /** The replicas that feed the head. Without them, every query scans. */
  readonly headSources?: HeadSources | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Whether the agent's series also have node exporter's names. Default: false. */
  readonly hasAliases?: () => boolean;
  /** The partitions that other brokers evaluate. Default: none, which turns push-down off. */
  readonly remotePartitions?: () => readonly number[];
  /** Whether other brokers may have history blocks that this broker lacks. Default: false. */
  readonly readsPeers?: () => boolean;
  /** Starts the thread; see {@link workerAt}. */
  readonly spawn: (settings: ThreadSettings) => QueryWorker;
  /** Called when the thread has ended a query, whatever its outcome. */
  readonly onFinished?: (query: FinishedQuery) => void;
  /** Called when a query cannot decode stored data. */
  readonly onCorrupt?: (detail: string) => void;
}

/** @param url a module that imports `@ringwatch/query/worker`. */
export function workerAt(url: URL): QueryThreadOptions['spawn'] {
  return (workerData) => {
    const { limits, resultCacheBytes = 0, headLimitBytes = 0 } = workerData;
    const heapBytes =
      Math.max(limits.sharedBytesMax, 2 * limits.memoryBytesMax) + resultCacheBytes + headLimitBytes;
    const maxOldGenerationSizeMb = HEAP_BASE_MIB + Math.ceil(heapBytes / MIB);
    const resourceLimits = { maxOldGenerationSizeMb, maxYoungGenerationSizeMb: YOUNG_HEAP_MIB };
    // It applies to the threads that start from now on.
    setFlagsFromString(`--min-semi-space-size=${SEMI_SPACE_MIB}`);
    return new Worker(url, { workerData, resourceLimits });
  };
}

type Outcome = Fault | { readonly result: unknown };

interface RunningThread {
  readonly worker: QueryWorker;
  readonly reads: ReadRelay;
  readonly feed: HeadFeed | undefined;
  /** The callers that wait for a result, by query. */
  readonly waiting: Map<number, (outcome: Outcome) => void>;
  /** Cancels the hang check of each cancelled query that the thread has not confirmed. */
  readonly cancelled: Map<number, () => void>;
  /** By query. The cost of a cancelled query arrives after its caller has left. */
  readonly costs: Map<number, (cost: QueryCost | undefined) => void>;
  readonly onLoaded: (() => void)[];
  isHeadShort: boolean;
}

export class QueryThread {
  /** The result cache. Hits and misses count steps. */
  readonly cacheUsage: CacheUsage = { hits: 0, misses: 0, bytes: 0 };
  headUsage: HeadUsage = NO_HEAD;
  #thread: RunningThread | undefined;
  #queries = 0;
  #lastQueryMs = -Infinity;
  #isClosed = false;

  constructor(private readonly options: QueryThreadOptions) {}

  /** The number of queries that the thread has not finished, including cancelled queries. */
  get active(): number {
    return (this.#thread?.waiting.size ?? 0) + (this.#thread?.cancelled.size ?? 0);
  }

  /**
   * @throws {Fault} the query's own; `cancelled`; `out_of_range` at a limit; `unavailable` if there are too
   *   many queries or the broker is stopping.
   */
  async run<K extends QueryKind>(
    kind: K,
    request: Queries[K]['request'],
    signal: AbortSignal,
  ): Promise<Queries[K]['result']> {
    const { clock, limits, onFinished } = this.options;
    if (signal.aborted) throw cancelled();
    if (this.#isClosed) throw stopping();
    if (this.active >= QUERIES_MAX) {
      const detail = `cannot start the query: the broker already runs ${QUERIES_MAX} queries; retry later`;
      throw new Fault('unavailable', detail, { reason: 'too_many_queries', retryAfterMs: 1_000 });
    }
    const startMs = clock.monotonicMs();
    this.#lastQueryMs = startMs;
    const thread = (this.#thread ??= this.#start());
    thread.isHeadShort = false;
    const query = ++this.#queries;
    const onAbort = (): void => this.#cancel(thread, query, cancelled());
    const stopTimer = clock.after(limits.timeoutMs, () =>
      this.#cancel(thread, query, limitFault(limits, 'timeoutMs')),
    );
    signal.addEventListener('abort', onAbort);
    const finalCost = new Promise<QueryCost | undefined>((resolve) => thread.costs.set(query, resolve));
    if (this.options.holdBlocks !== undefined) void finalCost.then(this.options.holdBlocks());
    const outcome = await new Promise<Outcome>((resolve) => {
      thread.waiting.set(query, resolve);
      if (kind === 'prometheus' || kind === 'rule') thread.feed?.start();
      const rule = kind === 'rule' ? (request as Queries['rule']['request']) : undefined;
      if (rule?.sharesBarrier === true) thread.reads.shareBarrier(query, rule.timeMs);
      const barrier = thread.feed?.immediateBarrier();
      thread.feed?.flush();
      const hasAliases = this.options.hasAliases?.();
      const remotePartitions = this.options.remotePartitions?.();
      const readsPeers = this.options.readsPeers?.();
      thread.worker.postMessage({
        type: 'run',
        query,
        kind,
        request,
        barrier,
        hasAliases,
        remotePartitions,
        readsPeers,
      });
    });
    stopTimer();
    const durationMs = clock.monotonicMs() - startMs;
    const fault = outcome instanceof Fault ? outcome : undefined;
    if (!isQueryPart(kind))
      void finalCost.then((cost) => onFinished?.({ kind, request, durationMs, cost, fault }));
    signal.removeEventListener('abort', onAbort);
    if (outcome instanceof Fault) throw outcome;
    return outcome.result as Queries[K]['result'];
  }

  /** Starts the head ahead of the first query. Receiving a sample costs much less than loading it later. */
  prepare(): void {
    if (this.#isClosed) return;
    this.#thread ??= this.#start();
    this.#thread.feed?.start();
  }

  /**
   * Starts the head, and resolves when it has its stored samples, or when its thread has ended.
   * @param shortAfterMs see {@link shortenIfIdle}.
   */
  loadHead(shortAfterMs?: number): Promise<void> {
    const { headSources, headBytes = 0 } = this.options;
    if (this.#isClosed || headSources === undefined || headBytes === 0) return Promise.resolve();
    this.#thread ??= this.#start();
    if (shortAfterMs !== undefined) this.shortenIfIdle(shortAfterMs);
    this.prepare();
    const { feed, worker, onLoaded } = this.#thread;
    feed?.followAll();
    feed?.flush();
    worker.postMessage({ type: 'await-head' });
    return new Promise((resolve) => void onLoaded.push(resolve));
  }

  /**
   * Ends the thread, which frees its head and caches, if no query has started for `idleMs`.
   * @returns whether no thread is left.
   */
  stopIfIdle(idleMs: number): boolean {
    if (this.#isIdle(idleMs) && this.#thread !== undefined) void this.#end(this.#thread, stopping());
    return this.#thread === undefined;
  }

  /** Lets the head keep only its last minutes until the next query, if none has started for `idleMs`. */
  shortenIfIdle(idleMs: number): void {
    const thread = this.#thread;
    if (thread === undefined || thread.isHeadShort || !this.#isIdle(idleMs)) return;
    thread.isHeadShort = true;
    thread.worker.postMessage({ type: 'shorten-head' });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#thread !== undefined) await this.#end(this.#thread, stopping());
  }

  #isIdle(idleMs: number): boolean {
    return this.active === 0 && this.options.clock.monotonicMs() - this.#lastQueryMs >= idleMs;
  }

  #start(): RunningThread {
    const {
      spawn,
      reader,
      partitionCount,
      limits,
      resultCacheBytes = 0,
      headSources,
      clock,
      logger,
    } = this.options;
    const headBytes = headSources === undefined ? 0 : (this.options.headBytes ?? 0);
    const hasBlocks = this.options.holdBlocks !== undefined;
    const headLimitBytes = this.options.headLimit?.() ?? headBytes;
    const worker = spawn({ partitionCount, limits, resultCacheBytes, headBytes, headLimitBytes, hasBlocks });
    const send = (batch: FeedBatch): void =>
      worker.postMessage({ type: 'feed', batch }, [batch.cells.buffer as ArrayBuffer]);
    const onFailed = (cause: unknown): void => this.#replace(thread, cause);
    const feed =
      headSources === undefined || headBytes === 0
        ? undefined
        : new HeadFeed({ ...headSources, partitionCount, send, clock, logger, onFailed });
    const reads = new ReadRelay(reader, (message, transfer = []) => {
      // The head is never older than a reply, such as the revisions under which a result is cached.
      feed?.flush();
      worker.postMessage(message, transfer);
    });
    const thread: RunningThread = {
      worker,
      reads,
      feed,
      waiting: new Map(),
      cancelled: new Map(),
      costs: new Map(),
      onLoaded: [],
      isHeadShort: false,
    };
    worker.on('message', (message) => this.#receive(thread, message));
    for (const event of ['error', 'exit'] as const)
      worker.once(event, (cause) => this.#replace(thread, cause));
    return thread;
  }

  #receive(thread: RunningThread, message: FromQueryThread): void {
    switch (message.type) {
      case 'result':
        return this.#finish(thread, message.query, message, message.cost);
      case 'rule-results':
        for (const [query, success] of message.results) this.#finish(thread, query, success, success.cost);
        return;
      case 'failed':
        if (message.fault.stack !== undefined && thread.waiting.has(message.query))
          this.options.logger.error({ stack: message.fault.stack }, 'a query failed because of a bug');
        return this.#finish(thread, message.query, fromPlainFault(message.fault), message.cost);
      case 'barrier':
        if (thread.waiting.has(message.query))
          thread.reads.passBarrier(message.query, message.read, (barrier) =>
            (thread.feed as HeadFeed).barrier(message.partitions, barrier),
          );
        return;
      case 'feed-command':
        return thread.feed?.receive(message.command);
      case 'head-usage':
        this.headUsage = message.usage;
        if (this.options.headLimit !== undefined)
          thread.worker.postMessage({ type: 'head-limit', bytes: this.options.headLimit() });
        return;
      case 'head-loaded':
        return thread.onLoaded.shift()?.();
      case 'open':
        if (thread.waiting.has(message.query) || (message.query === LOADER_QUERY && this.#thread === thread))
          thread.reads.open(message.query, message.read, message.what, message.work);
        return;
      case 'cache-usage':
        this.cacheUsage.hits += message.usage.hits;
        this.cacheUsage.misses += message.usage.misses;
        this.cacheUsage.bytes = message.usage.bytes;
        return;
      case 'corrupt':
        return this.options.onCorrupt?.(message.detail);
      case 'pull':
        return thread.reads.pull(message.read, message.work);
      case 'close':
        return thread.reads.close(message.read);
    }
  }

  #finish(thread: RunningThread, query: number, outcome: Outcome, cost?: QueryCost): void {
    thread.costs.get(query)?.(cost);
    thread.costs.delete(query);
    this.#settle(thread, query, outcome);
  }

  #settle(thread: RunningThread, query: number, outcome: Outcome): void {
    thread.waiting.get(query)?.(outcome);
    thread.waiting.delete(query);
    thread.cancelled.get(query)?.();
    thread.cancelled.delete(query);
    thread.reads.closeQuery(query);
  }

  #cancel(thread: RunningThread, query: number, fault: Fault): void {
    if (!thread.waiting.has(query)) return;
    thread.worker.postMessage({ type: 'cancel', query });
    this.#settle(thread, query, fault);
    // Counted in checks, not in time: a pause of the whole process is not a hang.
    const check = (left: number): void => {
      if (left === 0) return this.#replace(thread, `a cancelled query did not stop in ${HUNG_CHECKS} s`);
      thread.cancelled.set(
        query,
        this.options.clock.after(1_000, () => check(left - 1)),
      );
    };
    check(HUNG_CHECKS);
  }

  #replace(thread: RunningThread, cause: unknown): void {
    if (this.#thread !== thread) return;
    this.options.logger.error(
      { cause: String(cause) },
      'the query thread failed; the next query starts a new thread',
    );
    // Not retryable: the query that caused this would take down the next broker's thread too.
    const isMemory = (cause as NodeJS.ErrnoException | undefined)?.code === 'ERR_WORKER_OUT_OF_MEMORY';
    const fault = isMemory
      ? limitFault(this.options.limits, 'memoryBytesMax')
      : new Fault('internal', 'the query thread failed');
    void this.#end(thread, fault);
  }

  async #end(thread: RunningThread, fault: Fault): Promise<void> {
    this.#thread = undefined;
    this.cacheUsage.bytes = 0;
    this.headUsage = NO_HEAD;
    thread.feed?.close();
    for (const resolve of thread.onLoaded.splice(0)) resolve();
    thread.reads.closeQuery(LOADER_QUERY);
    for (const query of [...thread.waiting.keys(), ...thread.cancelled.keys()])
      this.#finish(thread, query, fault);
    await thread.worker.terminate();
  }
}

function cancelled(): Fault {
  return new Fault('cancelled', 'the caller cancelled the query');
}

function stopping(): Fault {
  return new Fault('unavailable', 'the broker is stopping; retry at another broker', { reason: 'draining' });
}
