/**
 * Finds hosts again that a store knows and a log does not, because it was lost and began anew: each by its
 * newest report, as if that came once more.
 */
import { toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { Block, encodeBlock } from '@ringwatch/metrics';
import type { MetricsStore } from '@ringwatch/metrics-store';
import type { PartitionState } from '@ringwatch/partition';
import type { Partitions } from './partitions.ts';

export interface HostFinderOptions {
  readonly partitions: Pick<Partitions, 'replicas' | 'partitionOf' | 'submitHere'>;
  /** Those that may have hosts. */
  readonly stores: () => readonly MetricsStore[];
  readonly clock: Clock;
  readonly logger: Logger;
}

const LOOK_EVERY_MS = 2_000;
/** Stores that are unreachable, or named later, are searched for so long after the start. */
const LOOK_MS_MAX = 600_000;
const PAGE = 100;

export class HostFinder {
  readonly #options: HostFinderOptions;
  readonly #startedMs: number;
  /** By partition whose log is new, the stores in which its hosts were looked for. */
  readonly #searched = new Map<number, Set<MetricsStore>>();
  #cancel = (): void => undefined;
  #looking: Promise<void> | undefined;
  #isOver = false;

  constructor(options: HostFinderOptions) {
    this.#options = options;
    this.#startedMs = options.clock.nowMs();
    this.#schedule();
  }

  /** Resolves when nothing is read or logged any more. */
  async stop(): Promise<void> {
    this.#isOver = true;
    this.#cancel();
    await this.#looking;
  }

  #schedule(): void {
    const { clock } = this.#options;
    if (this.#isOver || clock.nowMs() - this.#startedMs > LOOK_MS_MAX) return;
    this.#cancel = clock.after(LOOK_EVERY_MS, () => {
      this.#looking = this.#look().then(() => this.#schedule());
    });
  }

  async #look(): Promise<void> {
    const { partitions, stores, logger } = this.#options;
    for (const [partition, { isLeading, state }] of partitions.replicas.entries())
      if (isLeading && !this.#searched.has(partition) && this.#hasJustBegun(state))
        this.#searched.set(partition, new Set());
    for (const store of stores()) {
      const lost = [...this.#searched].flatMap(([partition, known]) => (known.has(store) ? [] : [partition]));
      if (lost.length === 0) continue;
      try {
        const found = await this.#search(store, new Set(lost));
        for (const partition of lost) this.#searched.get(partition)?.add(store);
        if (found > 0) logger.warn({ found }, 'the log had begun anew: hosts were found in the store');
      } catch (error) {
        logger.debug({ error: toFault(error).message }, 'hosts are looked for later');
      }
    }
  }

  /** @returns how many hosts were found. */
  async #search(store: MetricsStore, lost: ReadonlySet<number>): Promise<number> {
    let found = 0;
    for (let offset = 0, more = true; more && !this.#isOver; offset += PAGE) {
      const hostIds = await store.hostIds(offset, PAGE);
      more = hostIds.length === PAGE;
      const taken = await Promise.all(hostIds.map((hostId) => this.#find(hostId, store, lost)));
      found += taken.filter(Boolean).length;
    }
    return found;
  }

  /** All that is in the log came since this process began. */
  #hasJustBegun({ firstIndex, hosts }: PartitionState): boolean {
    if (firstIndex > 1) return false;
    for (const { firstSeenMs } of hosts.values()) if (firstSeenMs < this.#startedMs) return false;
    return true;
  }

  /** False when it is known, or not this broker's matter. */
  async #find(hostId: string, store: MetricsStore, lost: ReadonlySet<number>): Promise<boolean> {
    const { partitions } = this.#options;
    const partition = partitions.partitionOf(hostId);
    const { hosts, forgotten } = (partitions.replicas[partition] as Partitions['replicas'][number]).state;
    const isKnown = (): boolean => hosts.get(hostId) !== undefined || forgotten.has(hostId);
    if (!lost.has(partition) || isKnown()) return false;
    const latest = (await store.host(hostId))?.latest;
    if (latest === undefined || isKnown()) return false;
    const block = new Block(encodeBlock([latest]));
    await partitions.submitHere(partition, { block, schemas: [latest.schema], records: [block.start] });
    return true;
  }
}
