/** One query's access to the head. The query passes the read barrier of each partition once. */
import type { Missing } from '@ringwatch/replica';
import type { Barrier } from './feed-protocol.ts';
import type { Head } from './head.ts';
import type { HostedHead } from './host-origin.ts';

/** Thrown when samples that a paused query was about to read are evicted. The query restarts with scans. */
export class HeadEvicted extends Error {}

const NO_GAPS: readonly Missing[] = [];

export class HeadSession {
  /** The broker's time at the last barrier. */
  nowMs: number;
  /** The gaps of each partition that has passed its barrier. */
  readonly #passed = new Map<number, readonly Missing[] | 'remote'>();
  readonly #hasPassedAll: boolean;

  /** @param immediate the barrier of all partitions, if it came with the query. */
  constructor(
    readonly head: Head,
    private readonly requestBarrier: (partitions: readonly number[]) => Promise<Barrier>,
    immediate?: Barrier,
  ) {
    this.#hasPassedAll = immediate !== undefined;
    this.nowMs = immediate?.nowMs ?? 0;
  }

  /** Waits until the heads have all data that was acknowledged before the query began. */
  async pass(partitions: readonly number[]): Promise<void> {
    if (this.#hasPassedAll) return;
    const remaining = partitions.filter((partition) => !this.#passed.has(partition));
    if (remaining.length === 0) return;
    const { nowMs, remote, behind } = await this.requestBarrier(remaining);
    this.nowMs = nowMs;
    for (const partition of remaining) this.#passed.set(partition, NO_GAPS);
    for (const partition of remote) this.#passed.set(partition, 'remote');
    for (const { partition, gaps } of behind) this.#passed.set(partition, gaps);
  }

  /** Call it after {@link pass}. Undefined if the partition must be scanned. */
  headOf(partition: number): HostedHead | undefined {
    return this.#passed.get(partition) === 'remote' ? undefined : this.head.of(partition);
  }

  gapsOf(partition: number): readonly Missing[] {
    const gaps = this.#passed.get(partition) ?? NO_GAPS;
    return gaps === 'remote' ? NO_GAPS : gaps;
  }
}
