/** The query thread's side of the protocol: runs queries, and reads partitions through the main thread. */
import { Fault, type Clock } from '@ringwatch/kernel';
import { ResultCache } from '../consumers/cache/result-cache.ts';
import type { RulePart } from '../port/fragment-batch.ts';
import type { PartitionReader, Read, ReadContext, ReadKind, Reads } from '../port/partition-reader.ts';
import { MemoryBudget, type MemoryAccount } from '../runtime/memory-budget.ts';
import { Pacer } from '../runtime/pacer.ts';
import { QueryScheduler, SMALL_WORK_MAX } from '../runtime/query-scheduler.ts';
import { createSources } from '../select/source-list.ts';
import { BlockSource } from '../sources/blocks/block-source.ts';
import { ClaimLost } from '../sources/claim-lost.ts';
import type { Barrier, FeedBatch } from '../sources/head/feed-protocol.ts';
import { HeadSource } from '../sources/head/head-source.ts';
import { Head } from '../sources/head/head.ts';
import { RuleGate } from '../sources/head/rule-gate.ts';
import { PeerBlockSource } from '../sources/peers/peer-block-source.ts';
import { QueryContext, type QueryContextOptions } from '../sources/query-context.ts';
import { QueryProfile } from '../sources/query-profile.ts';
import type { Sources } from '../sources/source.ts';
import { runQuery, type QueryKind } from './query-kinds.ts';
import {
  fromPlainFault,
  isQueryPart,
  LOADER_QUERY,
  toPlainFault,
  transferablesOf,
  type FromQueryThread,
  type QuerySuccess,
  type ThreadPort,
  type ThreadSettings,
  type ToQueryThread,
} from './thread-protocol.ts';

/** A cancellation or a small query waits at most this long for a running query. */
const SLICE_MS = 4;
const HEAD_USAGE_EVERY_MS = 4_000;
/** An abort without a reason would build a stack trace. */
const ENDED = new Fault('cancelled', 'the query has ended');

interface PendingBatch {
  readonly resolve: (next: IteratorResult<unknown>) => void;
  readonly reject: (reason: unknown) => void;
}

interface Admission extends Pick<QueryContextOptions, 'ticket'> {
  readonly memory: MemoryAccount;
  readonly release: () => void;
}

export class QueryServer {
  /** Undefined if the head is off. */
  readonly head: Head | undefined;
  readonly memory: MemoryBudget;
  readonly #ruleGate: RuleGate | undefined;
  readonly #blocks: BlockSource | undefined;
  /**
   * Each lane has its own slots. Rules never wait for other queries. A query keeps its slot while it waits
   * for its parts, so sharing slots with them could deadlock.
   */
  readonly #lanes: Record<'queries' | 'rules', Record<'whole' | 'part', QueryScheduler>>;
  readonly #running = new Map<number, AbortController>();
  /** By read. */
  readonly #pending = new Map<number, PendingBatch>();
  readonly #resultCache: ResultCache | undefined;
  /** By query: the results that the end of this tick sends. */
  #ruleResults = new Map<number, QuerySuccess>();
  #reads = 0;
  #headUsageSentMs = -Infinity;

  constructor(
    private readonly port: ThreadPort<ToQueryThread, FromQueryThread>,
    private readonly settings: ThreadSettings,
    private readonly clock: Clock,
  ) {
    const { resultCacheBytes = 0, headBytes = 0, hasBlocks = false } = settings;
    this.memory = new MemoryBudget(settings.limits.sharedBytesMax);
    this.#blocks = hasBlocks ? new BlockSource() : undefined;
    this.#resultCache = resultCacheBytes > 0 ? new ResultCache(resultCacheBytes, clock) : undefined;
    const pacer = new Pacer({ clock, defer: setImmediate, sliceMs: SLICE_MS });
    const createLanes = (isUrgent: boolean): Record<'whole' | 'part', QueryScheduler> => ({
      whole: new QueryScheduler(settings.limits.concurrencyMax, pacer, isUrgent),
      part: new QueryScheduler(settings.limits.concurrencyMax, pacer, isUrgent),
    });
    this.#lanes = { queries: createLanes(false), rules: createLanes(true) };
    if (headBytes > 0)
      this.head = new Head({
        bytesMax: headBytes,
        hasBlocks,
        send: (command) => port.postMessage({ type: 'feed-command', command }),
        loadContext: () => this.#loadContext(pacer),
      });
    this.head?.setLimit(settings.headLimitBytes ?? headBytes);
    this.#ruleGate = this.head && new RuleGate(this.head, clock);
    port.on('message', (message) => this.#receive(message));
  }

  #receive(message: ToQueryThread): void {
    switch (message.type) {
      case 'run':
        this.head?.lengthen();
        return void this.#run(message);
      case 'feed':
        return this.#feed(this.head as Head, message.batch);
      case 'await-head':
        return void this.head?.loaded().then(() => this.port.postMessage({ type: 'head-loaded' }));
      case 'shorten-head':
        return this.head?.shorten();
      case 'head-limit':
        return this.head?.setLimit(message.bytes);
      case 'cancel':
        return this.#running.get(message.query)?.abort(new Fault('cancelled', 'the query was cancelled'));
      case 'batch':
        return this.#pending.get(message.read)?.resolve(message.next);
      case 'read-failed':
        return this.#pending.get(message.read)?.reject(fromPlainFault(message.fault));
    }
  }

  #feed(head: Head, batch: FeedBatch): void {
    head.apply(batch);
    // The main thread's next batch can then reuse these pages.
    (batch.cells.buffer as ArrayBuffer).transfer(0);
    if (Math.abs(batch.nowMs - this.#headUsageSentMs) < HEAD_USAGE_EVERY_MS) return;
    this.#headUsageSentMs = batch.nowMs;
    this.port.postMessage({ type: 'head-usage', usage: head.usage });
  }

  /**
   * A load needs no slot. It starts ahead of all queries, whose scans it replaces. As its work grows,
   * it yields to small queries, but still precedes large queries.
   */
  #loadContext(pacer: Pacer): QueryContext {
    const { partitionCount, limits } = this.settings;
    const ticket = {
      work: -1,
      checkpoint(work: number): Promise<void> | undefined {
        ticket.work = Math.min(ticket.work + work, SMALL_WORK_MAX);
        return pacer.pause(ticket.work);
      },
    };
    return new QueryContext({
      partitionCount,
      sources: createSources(),
      limits: { ...limits, seriesMax: Infinity, samplesMax: Infinity },
      reader: { read: (what, context) => this.#read(LOADER_QUERY, what, context) },
      signal: new AbortController().signal,
      ticket,
    });
  }

  async #run({
    query,
    kind,
    request,
    barrier,
    hasAliases,
    remotePartitions,
    readsPeers = false,
  }: Extract<ToQueryThread, { type: 'run' }>): Promise<void> {
    const controller = new AbortController();
    const { signal } = controller;
    const isRule = kind === 'rule' || (isQueryPart(kind) && (request as RulePart).isRule === true);
    const { ticket, memory, release } = this.#admit(controller, isRule, isQueryPart(kind));
    const reader: PartitionReader = {
      read: (what, context) =>
        this.#read(query, kind === 'sealed' ? { ...what, isAssigned: true } : what, context),
    };
    const cost = { series: 0, samples: 0 };
    this.#running.set(query, controller);
    try {
      const { partitionCount, limits } = this.settings;
      const resultCache = this.#resultCache;
      const profile = QueryProfile.of(request, this.clock);
      const gate = isRule ? this.#ruleGate : undefined;
      const awaitLoad = gate && ((): Promise<void> => gate.pass(signal));
      using head =
        this.head &&
        new HeadSource(
          this.head,
          (partitions) => this.#barrier(query, partitions, signal),
          barrier,
          awaitLoad,
        );
      const context = new QueryContext({
        partitionCount,
        limits,
        reader,
        signal,
        ticket,
        memory,
        profile,
        cost,
        sources: this.#sourcesOf(kind, head, readsPeers),
        nowMs: () => head?.nowMs || Date.now(),
        hasAliases,
        remotePartitions,
        isRule,
        onCorrupt: (detail) => this.port.postMessage({ type: 'corrupt', detail }),
      });
      await context.checkpoint(0);
      const plain = await runWithFallbacks(
        (attempt) => runQuery(kind, request, attempt, resultCache),
        context,
        // Another replica can usually serve the blocks of a peer that has failed.
        [() => this.#sourcesOf(kind, undefined, readsPeers), () => this.#sourcesOf(kind, undefined, false)],
      );
      const result = profile?.attachTo(plain) ?? plain;
      const usage = resultCache?.takeUsage();
      if (usage !== undefined && usage.hits + usage.misses > 0)
        this.port.postMessage({ type: 'cache-usage', usage });
      if (kind === 'rule') this.#sendRuleResult(query, { result, cost });
      else this.port.postMessage({ type: 'result', query, result, cost }, transferablesOf(result));
    } catch (error) {
      this.port.postMessage({ type: 'failed', query, fault: toPlainFault(error), cost });
      // Ends the reads that the query has left running.
      controller.abort(ENDED);
    } finally {
      if (this.#pending.size > 0) controller.abort(ENDED);
      this.#running.delete(query);
      release();
    }
  }

  /** Returns a ticket whose checkpoint waits for memory and for a slot. */
  #admit(controller: AbortController, isRule: boolean, isPart: boolean): Admission {
    const { signal } = controller;
    const lane = this.#lanes[isRule ? 'rules' : 'queries'][isPart ? 'part' : 'whole'];
    const slot = lane.admit(signal);
    const memory = this.memory.open({
      lane,
      signal,
      // The queries that hold the slots may be waiting for this query's memory.
      onLead: () => slot.promote(),
      refuse: isRule || isPart ? undefined : (fault) => controller.abort(fault),
    });
    const ticket = {
      get work() {
        return slot.work;
      },
      checkpoint(work: number): Promise<void> | undefined {
        signal.throwIfAborted();
        const pause = memory.pause();
        return pause === undefined ? slot.checkpoint(work) : pause.then(() => slot.checkpoint(work));
      },
    };
    const release = (): void => {
      memory.close();
      slot.release();
    };
    return { ticket, memory, release };
  }

  #sourcesOf(kind: QueryKind, head: HeadSource | undefined, readsPeers: boolean): Sources {
    const blocks = this.#blocks;
    if (kind === 'sealed') return { stored: blocks === undefined ? [] : [blocks], derived: [] };
    // Parts share their slots, so a part must not wait for another part.
    const usesPeers = readsPeers && blocks !== undefined && !isQueryPart(kind);
    return createSources(head, blocks, usesPeers ? new PeerBlockSource() : undefined);
  }

  /** Most rules cost less than waking the main thread, so their results share a message. */
  #sendRuleResult(query: number, result: QuerySuccess): void {
    this.#ruleResults.set(query, result);
    if (this.#ruleResults.size > 1) return;
    setImmediate(() => {
      this.port.postMessage({ type: 'rule-results', results: this.#ruleResults });
      this.#ruleResults = new Map();
    });
  }

  async #barrier(query: number, partitions: readonly number[], signal: AbortSignal): Promise<Barrier> {
    signal.throwIfAborted();
    const read = ++this.#reads;
    const abort = (): void => this.#pending.get(read)?.reject(signal.reason);
    signal.addEventListener('abort', abort);
    try {
      const { value } = await this.#request({ type: 'barrier', query, read, partitions });
      return value as Barrier;
    } finally {
      signal.removeEventListener('abort', abort);
      this.#pending.delete(read);
    }
  }

  #request(message: Extract<FromQueryThread, { read: number }>): Promise<IteratorResult<unknown>> {
    const reply = new Promise<IteratorResult<unknown>>((resolve, reject) =>
      this.#pending.set(message.read, { resolve, reject }),
    );
    reply.catch(() => undefined); // The consumer may leave before it awaits the reply.
    this.port.postMessage(message);
    return reply;
  }

  /** Requests the next batch before it yields the current batch, so that both threads work at once. */
  async *#read<K extends ReadKind>(
    query: number,
    what: Read<K>,
    { signal, work = () => 0 }: ReadContext,
  ): AsyncGenerator<Reads[K]['batch']> {
    signal.throwIfAborted();
    const read = ++this.#reads;
    const abort = (): void => this.#pending.get(read)?.reject(signal.reason);
    signal.addEventListener('abort', abort);
    let isOpen = true;
    try {
      let next = await this.#request({ type: 'open', query, read, what, work: work() });
      while (next.done !== true) {
        signal.throwIfAborted();
        const following = this.#request({ type: 'pull', read, work: work() });
        yield next.value as Reads[K]['batch'];
        next = await following;
      }
      isOpen = false;
      if (next.value !== undefined) yield next.value as Reads[K]['batch'];
    } finally {
      signal.removeEventListener('abort', abort);
      this.#pending.delete(read);
      if (isOpen) this.port.postMessage({ type: 'close', read });
    }
  }
}

/** Starts the query again with the next sources, if a source fails after it has claimed a slice. */
async function runWithFallbacks(
  run: (context: QueryContext) => Promise<object>,
  context: QueryContext,
  fallbacks: readonly (() => Sources)[],
): Promise<object> {
  try {
    return await run(context);
  } catch (error) {
    const [next, ...rest] = fallbacks;
    if (!(error instanceof ClaimLost) || next === undefined) throw error;
    return runWithFallbacks(run, context.with({ sources: next() }), rest);
  }
}
