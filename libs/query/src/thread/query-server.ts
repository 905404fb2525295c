/** The query thread's side of the protocol: runs queries, and reads partitions through the main thread. */
import { Fault, type Clock } from '@ringwatch/kernel';
import { ResultCache } from '../cache/result-cache.ts';
import { Pacer } from '../pacer.ts';
import type { PartitionReader, Read, ReadContext, ReadKind, Reads } from '../port/partition-reader.ts';
import { QueryContext } from '../query-context.ts';
import { runQuery, type QueryKind } from '../query-kinds.ts';
import { QueryProfile } from '../query-profile.ts';
import { QueryScheduler } from '../query-scheduler.ts';
import {
  fromPlainFault,
  toPlainFault,
  transferablesOf,
  type FromQueryThread,
  type ThreadPort,
  type ThreadSettings,
  type ToQueryThread,
} from './thread-protocol.ts';

/** A cancellation or a small query waits at most this long for a running query. */
const SLICE_MS = 4;

interface PendingBatch {
  readonly resolve: (next: IteratorResult<unknown>) => void;
  readonly reject: (reason: unknown) => void;
}

export class QueryServer {
  readonly #scheduler: QueryScheduler;
  readonly #running = new Map<number, AbortController>();
  /** By read. */
  readonly #pending = new Map<number, PendingBatch>();
  readonly #resultCache: ResultCache | undefined;
  #reads = 0;

  constructor(
    private readonly port: ThreadPort<ToQueryThread, FromQueryThread>,
    private readonly settings: ThreadSettings,
    private readonly clock: Clock,
  ) {
    const { resultCacheBytes = 0 } = settings;
    this.#resultCache = resultCacheBytes > 0 ? new ResultCache(resultCacheBytes, clock) : undefined;
    const pacer = new Pacer({ clock, defer: setImmediate, sliceMs: SLICE_MS });
    this.#scheduler = new QueryScheduler(settings.limits.concurrencyMax, pacer);
    port.on('message', (message) => this.#receive(message));
  }

  #receive(message: ToQueryThread): void {
    switch (message.type) {
      case 'run':
        return void this.#run(message.query, message.kind, message.request);
      case 'cancel':
        return this.#running.get(message.query)?.abort(new Fault('cancelled', 'the query was cancelled'));
      case 'batch':
        return this.#pending.get(message.read)?.resolve(message.next);
      case 'read-failed':
        return this.#pending.get(message.read)?.reject(fromPlainFault(message.fault));
    }
  }

  async #run(query: number, kind: QueryKind, request: unknown): Promise<void> {
    const controller = new AbortController();
    const { signal } = controller;
    const ticket = this.#scheduler.admit(signal);
    const reader: PartitionReader = { read: (what, context) => this.#read(query, what, context) };
    this.#running.set(query, controller);
    try {
      const [resultCache, profile] = [this.#resultCache, QueryProfile.of(request, this.clock)];
      const context = new QueryContext({ ...this.settings, reader, signal, ticket, resultCache, profile });
      await context.checkpoint(0);
      const plain = await runQuery(kind, request, context);
      const result = profile?.attachTo(plain) ?? plain;
      const usage = resultCache?.takeUsage();
      if (usage !== undefined && usage.hits + usage.misses > 0)
        this.port.postMessage({ type: 'cache-usage', usage });
      this.port.postMessage({ type: 'result', query, result }, transferablesOf(result));
    } catch (error) {
      this.port.postMessage({ type: 'failed', query, fault: toPlainFault(error) });
    } finally {
      // Ends the reads that a failed query has left running.
      controller.abort();
      this.#running.delete(query);
      ticket.release();
    }
  }

  /** Requests the next batch before it yields the current batch, so that both threads work at once. */
  async *#read<K extends ReadKind>(
    query: number,
    what: Read<K>,
    { signal, work = () => 0 }: ReadContext,
  ): AsyncGenerator<Reads[K]['batch']> {
    signal.throwIfAborted();
    const read = ++this.#reads;
    const request = (message: FromQueryThread): Promise<IteratorResult<unknown>> => {
      const reply = new Promise<IteratorResult<unknown>>((resolve, reject) =>
        this.#pending.set(read, { resolve, reject }),
      );
      reply.catch(() => undefined); // The consumer may leave before it awaits the reply.
      this.port.postMessage(message);
      return reply;
    };
    const abort = (): void => this.#pending.get(read)?.reject(signal.reason);
    signal.addEventListener('abort', abort);
    try {
      for (let next = await request({ type: 'open', query, read, what, work: work() }); next.done !== true;) {
        signal.throwIfAborted();
        const following = request({ type: 'pull', read, work: work() });
        yield next.value as Reads[K]['batch'];
        next = await following;
      }
    } finally {
      signal.removeEventListener('abort', abort);
      this.#pending.delete(read);
      this.port.postMessage({ type: 'close', read });
    }
  }
}
