/** Serves the query thread's reads on the main thread, one batch per pull. */
import type { PartitionReader, Read } from '../port/partition-reader.ts';
import { toPlainFault, transferablesOf, type ToQueryThread } from './thread-protocol.ts';

interface OpenRead {
  readonly batches: AsyncIterator<unknown>;
  readonly controller: AbortController;
  readonly progress: { work: number };
  readonly query: number;
}

export class ReadRelay {
  readonly #open = new Map<number, OpenRead>();

  constructor(
    private readonly reader: PartitionReader,
    private readonly send: (message: ToQueryThread, transfer?: readonly ArrayBuffer[]) => void,
  ) {}

  open(query: number, read: number, what: Read, work: number): void {
    const [controller, progress] = [new AbortController(), { work }];
    const batches = this.reader.read(what, { signal: controller.signal, work: () => progress.work });
    this.#open.set(read, { batches: batches[Symbol.asyncIterator](), controller, progress, query });
    this.pull(read, work);
  }

  pull(read: number, work: number): void {
    const open = this.#open.get(read);
    if (open === undefined) return;
    open.progress.work = work;
    open.batches
      .next()
      .then((next) => this.send({ type: 'batch', read, next }, transferablesOf(next.value)))
      .catch((error: unknown) => this.send({ type: 'read-failed', read, fault: toPlainFault(error) }));
  }

  close(read: number): void {
    const open = this.#open.get(read);
    this.#open.delete(read);
    open?.controller.abort();
    open?.batches.return?.().catch(() => undefined);
  }

  /** Stops the reads of a query without waiting for the query thread. */
  closeQuery(query: number): void {
    for (const [read, open] of this.#open) if (open.query === query) this.close(read);
  }
}
