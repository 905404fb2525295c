/**
 * Completes the pasts of hosts whose stored reports did not pass through the partition's state: after an
 * upgrade, a lost log or an adoption of blocks. Each replica reads its own store, in the background.
 */
import { alignedDelayMs, Fault, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { HostRecord } from '@ringwatch/partition';
import type { PartitionReplica } from '@ringwatch/replica';
import type { ReplicaSet } from './replica-set.ts';
import { readStoredPast } from './stored-past.ts';

export interface PastReaderOptions {
  readonly partitions: Pick<ReplicaSet, 'local'>;
  /** False while the stores may have hosts or reports that the replicas will yet receive. */
  readonly isReady: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

const READ_EVERY_MS = 2_000;
/** The first queries after a start wait this long for a small store to be read. */
const QUERY_WAIT_MS_MAX = 2_000;
/** A read leaves half of the main thread to other work once it has taken this long. */
const UNTHROTTLED_MS = 1_000;

export class PastReader {
  readonly #passes = new Map<number, Promise<void>>();
  readonly #firstPasses = new Map<number, Promise<unknown>>();
  readonly #begun = new Set<number>();
  #cancel = (): void => undefined;
  readonly #stop = new AbortController();

  constructor(private readonly options: PastReaderOptions) {
    this.#schedule();
  }

  /** True while a query would wait in {@link awaitFirstPass}. */
  get isPending(): boolean {
    return this.options.partitions.local.keys().some((partition) => !this.#begun.has(partition));
  }

  /** Call it when the replica has caught up. */
  async awaitFirstPass(partition: number): Promise<void> {
    if (this.#begun.has(partition) || !this.options.isReady()) return;
    await this.#firstPasses.getOrInsertComputed(partition, () => {
      const { promise, resolve } = Promise.withResolvers<void>();
      const cancel = this.options.clock.after(QUERY_WAIT_MS_MAX, resolve);
      return Promise.race([this.#read(partition), promise]).finally(cancel);
    });
    this.#begun.add(partition);
  }

  /** Resolves when all replicas have read the hosts that they have now, or have failed to. */
  async readAll(): Promise<void> {
    for (const partition of this.options.partitions.local.keys()) {
      await this.#passes.get(partition);
      await this.#read(partition);
    }
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    this.#cancel();
    await Promise.all(this.#passes.values());
  }

  #schedule(): void {
    const { clock, partitions, isReady } = this.options;
    this.#cancel = clock.after(alignedDelayMs(clock, READ_EVERY_MS), () => {
      for (const [partition, { hasCaughtUp }] of isReady() ? partitions.local : [])
        if (hasCaughtUp) void this.awaitFirstPass(partition).then(() => this.#read(partition));
      this.#schedule();
    });
  }

  /** Never rejects. The next pass continues after a failure. */
  #read(partition: number): Promise<void> {
    return this.#passes.getOrInsertComputed(partition, () =>
      this.#readHosts(partition)
        .catch((error: unknown) =>
          this.options.logger.debug(
            { partition, error: toFault(error).detail },
            'cannot read the past of a host',
          ),
        )
        .finally(() => this.#passes.delete(partition)),
    );
  }

  async #readHosts(partition: number): Promise<void> {
    const { clock, partitions } = this.options;
    const replica = partitions.local.get(partition)?.replica;
    const { signal } = this.#stop;
    if (replica === undefined || signal.aborted) return;
    const unread = replica.state.hosts.activeSince(Infinity).filter(({ past }) => past.stored !== 'none');
    const startedMs = clock.monotonicMs();
    let pausedMs = startedMs;
    const checkRunning = (): void => {
      if (signal.aborted || partitions.local.get(partition)?.replica !== replica)
        throw new Fault('cancelled', 'the replica has stopped');
    };
    const pause = async (): Promise<void> => {
      const nowMs = clock.monotonicMs();
      // The partitions read at the same time.
      await sleep(
        clock,
        nowMs - startedMs < UNTHROTTLED_MS
          ? 0
          : Math.min(UNTHROTTLED_MS, (nowMs - pausedMs) * this.#passes.size),
        signal,
      );
      pausedMs = clock.monotonicMs();
      checkRunning();
    };
    let hasChanged = false;
    try {
      for (const host of unread) {
        // Most hosts need one read, and no pause.
        checkRunning();
        hasChanged = (await completePast(replica, host, pause)) || hasChanged;
      }
    } finally {
      // The head and the cached results have the former pasts.
      if (hasChanged) replica.reader.revisions.adopted();
    }
  }
}

/** @returns whether queries may now get other results. */
async function completePast(
  { reader, state }: PartitionReplica,
  host: HostRecord,
  pause: () => Promise<void>,
): Promise<boolean> {
  const { past } = host;
  const { stored } = past;
  const { lastIndex } = state.seriesDeletions;
  const { adoptions } = reader.revisions;
  if (stored === 'none' || host.latestSchema === undefined) return false;
  const times = await readStoredPast({ replica: reader, pause }, host);
  const isCurrent = lastIndex === state.seriesDeletions.lastIndex && adoptions === reader.revisions.adoptions;
  if (!isCurrent || past.stored !== stored || state.hosts.get(host.hostId) !== host) return false;
  state.beforeChange?.(host);
  past.stored = 'none';
  if (times === undefined || (stored === 'unknown' && times.runs.length === 0)) return false;
  past.merge(times);
  return true;
}
