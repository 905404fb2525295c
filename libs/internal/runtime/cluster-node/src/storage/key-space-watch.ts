/** Notices another ringwatch system that writes the Redis key space of this cluster. */
import { sleep, type Clock, type Logger } from '@ringwatch/kernel';
import { listActiveWriters, type KeySpaceWriters } from '@ringwatch/metrics-store/key-space-writers';

const CHECK_EVERY_MS = 10_000;
/** A running system writes at least its own metrics within this time. */
const QUIET_MS = 120_000;

export interface KeySpaceWatchOptions {
  readonly clusterId: string;
  readonly readWriters: () => Promise<KeySpaceWriters>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class KeySpaceWatch {
  readonly #stop = new AbortController();
  #writers: KeySpaceWriters | undefined;
  #other: { readonly clusterId: string; readonly seenMs: number } | undefined;

  constructor(private readonly options: KeySpaceWatchOptions) {
    void this.#run();
  }

  get warning(): string | undefined {
    const other = this.#other;
    if (other === undefined || this.options.clock.monotonicMs() - other.seenMs > QUIET_MS) return undefined;
    return (
      `another ringwatch system (cluster ${other.clusterId}) writes the same Redis database, so hosts with ` +
      'equal ids mix their history; stop one system, or move it to another database by a backup and a restore'
    );
  }

  stop(): void {
    this.#stop.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    for (;;) {
      await sleep(this.options.clock, CHECK_EVERY_MS, signal);
      if (signal.aborted) return;
      // The flushers report an outage.
      await this.#check().catch(() => undefined);
    }
  }

  async #check(): Promise<void> {
    const { clusterId: own, readWriters, clock, logger } = this.options;
    const writers = await readWriters();
    const clusterId = listActiveWriters(this.#writers ?? writers, writers).find((id) => id !== own);
    this.#writers = writers;
    if (clusterId === undefined) return;
    const isNew = this.warning === undefined;
    this.#other = { clusterId, seenMs: clock.monotonicMs() };
    if (isNew) logger.warn({ detail: this.warning }, 'the Redis key space is shared');
  }
}
