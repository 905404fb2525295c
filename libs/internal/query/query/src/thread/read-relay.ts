/** Serves the query thread's reads on the main thread, one batch per pull. */
import { LRUCache } from 'lru-cache';
import type { PartitionReader, Read } from '../port/partition-reader.ts';
import { ReadBarrier } from '../port/read-barrier.ts';
import { LOADER_QUERY, toPlainFault, transferablesOf, type ToQueryThread } from './thread-protocol.ts';

/** The evaluation times whose barriers are kept. */
const SHARED_BARRIERS_MAX = 8;

/** An abort without a reason would build a stack trace. */
const CLOSED = new DOMException('the read is closed', 'AbortError');

interface OpenRead {
  readonly batches: AsyncIterator<unknown>;
  readonly controller: AbortController;
  readonly progress: { work: number };
  readonly query: number;
  readonly hasOneBatch: boolean;
}

export class ReadRelay {
  readonly #open = new Map<number, OpenRead>();
  /** By query. */
  readonly #barriers = new Map<number, ReadBarrier>();
  /** By evaluation time. */
  readonly #sharedBarriers = new LRUCache<number, ReadBarrier>({
    max: SHARED_BARRIERS_MAX,
    memoMethod: () => new ReadBarrier(),
  });

  constructor(
    private readonly reader: PartitionReader,
    private readonly send: (message: ToQueryThread, transfer?: ArrayBuffer[]) => void,
  ) {}

  /** Lets the query use the barrier of the earlier queries with the same evaluation time. */
  shareBarrier(query: number, timeMs: number): void {
    this.#barriers.set(query, new ReadBarrier(this.#sharedBarriers.memo(timeMs)));
  }

  open(query: number, read: number, what: Read, work: number): void {
    const controller = new AbortController();
    const progress = { work };
    const barrier = query === LOADER_QUERY ? undefined : this.#barrierOf(query);
    const batches = this.reader.read(what, { signal: controller.signal, work: () => progress.work, barrier });
    const hasOneBatch = what.kind === 'blocks';
    this.#open.set(read, {
      batches: batches[Symbol.asyncIterator](),
      controller,
      progress,
      query,
      hasOneBatch,
    });
    this.pull(read, work);
  }

  pull(read: number, work: number): void {
    const open = this.#open.get(read);
    if (open === undefined) return;
    open.progress.work = work;
    const next = open.batches.next().then(({ done, value }): IteratorResult<unknown> => {
      if (done !== true && !open.hasOneBatch) return { value };
      this.close(read);
      return { done: true, value };
    });
    this.#reply(read, next);
  }

  /** Replies with the outcome of a barrier of the head. */
  passBarrier(query: number, read: number, pass: (barrier: ReadBarrier) => Promise<unknown>): void {
    const passed = pass(this.#barrierOf(query));
    this.#reply(
      read,
      passed.then((value) => ({ value })),
    );
  }

  close(read: number): void {
    const open = this.#open.get(read);
    this.#open.delete(read);
    open?.controller.abort(CLOSED);
    open?.batches.return?.().catch(() => undefined);
  }

  /** Stops the reads of a query without waiting for the query thread. */
  closeQuery(query: number): void {
    for (const [read, open] of this.#open) if (open.query === query) this.close(read);
    this.#barriers.delete(query);
  }

  #barrierOf(query: number): ReadBarrier {
    const barrier = this.#barriers.getOrInsertComputed(query, () => new ReadBarrier());
    return barrier;
  }

  #reply(read: number, outcome: Promise<IteratorResult<unknown>>): void {
    outcome
      .then((next) => this.send({ type: 'batch', read, next }, transferablesOf(next.value)))
      .catch((error: unknown) => this.send({ type: 'read-failed', read, fault: toPlainFault(error) }));
  }
}
