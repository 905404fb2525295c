/** The last known status of the partitions of other brokers, for views that must not wait for a peer. */
import { alignedDelayMs, sleep, type Clock } from '@ringwatch/kernel';
import type { PartitionReader } from '../partition-reader.ts';
import type { PartitionStatus } from '../status-batch.ts';

const REFRESH_MS = 2_000;
/** The longest wait for a refresh on request. A responsive peer needs a few milliseconds. */
const WAIT_MS_MAX = 300;
/** An older status names no leader, because its replica may have failed since. */
const LEADER_AGE_MS_MAX = 10_000;

export class StatusCache {
  readonly #known = new Map<number, { readonly status: PartitionStatus; readonly atMs: number }>();
  #cancel = (): void => undefined;
  readonly #closed = new AbortController();
  /** Partitions with a read in flight. A hung peer thus delays only its own partitions. */
  readonly #pending = new Set<number>();

  /** @param remote returns the partitions that this broker does not serve. */
  constructor(
    private readonly reader: PartitionReader,
    private readonly remote: () => readonly number[],
    private readonly clock: Clock,
  ) {}

  /** Refreshes the statuses now and periodically, until {@link close}. */
  start(): void {
    void this.#read(this.remote().filter((partition) => !this.#pending.has(partition)));
    this.#cancel = this.clock.after(alignedDelayMs(this.clock, REFRESH_MS), () => this.start());
  }

  close(): void {
    this.#cancel();
    this.#closed.abort();
  }

  /** Reads all statuses again. It never rejects, and does not wait for a slow peer. */
  async refresh(): Promise<void> {
    const done = new AbortController();
    void this.#read(this.remote()).then(() => done.abort());
    await sleep(this.clock, WAIT_MS_MAX, done.signal);
  }

  /** `leader` is a Raft node id, or 0. A partition that was never read has no hosts. */
  summaryOf(partition: number): Pick<PartitionStatus, 'leader' | 'hosts'> {
    const { status, atMs = -Infinity } = this.#known.get(partition) ?? {};
    const isFresh = this.clock.monotonicMs() - atMs <= LEADER_AGE_MS_MAX;
    return { leader: isFresh ? (status?.leader ?? 0) : 0, hosts: status?.hosts ?? 0 };
  }

  async #read(partitions: readonly number[]): Promise<void> {
    if (partitions.length === 0) return;
    for (const partition of partitions) this.#pending.add(partition);
    const waiting = new Set(partitions);
    const read = { kind: 'partitions', partitions, request: { allowsStale: true } } as const;
    try {
      for await (const { statuses } of this.reader.read(read, { signal: this.#closed.signal })) {
        for (const status of statuses) {
          this.#known.set(status.partition, { status, atMs: this.clock.monotonicMs() });
          waiting.delete(status.partition);
          this.#pending.delete(status.partition);
        }
      }
    } catch {
      // The statuses grow old, which `summaryOf` shows.
    }
    for (const partition of waiting) this.#pending.delete(partition);
  }
}
