/**
 * The main thread's side of the head: it follows the replicas that this broker serves, and runs barriers.
 *
 * 1. The feed starts when the broker's role needs a head, or else with the first query.
 * 2. The feed never delays a write. If the query thread falls behind, the heads are dropped and rebuilt.
 * 3. A head is replaced when its replica, routes, retention or store changes, and when series are deleted
 *    or blocks are adopted.
 */
import type { Clock, Logger } from '@ringwatch/kernel';
import type { RetainedEntry, ChangeReader } from '@ringwatch/replica';
import type { RetentionHistory } from '../../port/local/retention-history.ts';
import type { HostedPartitions, ReadBarrier } from '../../port/read-barrier.ts';
import type { Barrier, FeedBatch, FeedCommand } from './feed-protocol.ts';
import { FeedWriter } from './feed-writer.ts';
import { ReplicaFeed } from './replica-feed.ts';

const BACKLOG_BYTES_MAX = 128 * 1024 * 1024;
const SUSPENDED_MS = 60_000;
const TICK_MS = 5_000;

export interface HeadSources {
  readonly partitions: HostedPartitions;
  readonly retention: RetentionHistory;
  /** Whether reads need no other broker. Otherwise another replica serves a partition that is behind. */
  readonly servesAll: () => boolean;
}

export interface HeadFeedOptions extends HeadSources {
  readonly partitionCount: number;
  readonly send: (batch: FeedBatch) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called if an entry could not be copied. The feed is then invalid, and the callee must close it. */
  readonly onFailed: (cause: unknown) => void;
}

/** By tier. Undefined for a store whose identity is not known yet. */
type StoreStates = readonly (string | undefined)[];

interface Attachment {
  readonly feed: ReplicaFeed;
  readonly routesSince: number;
  readonly deletionIndex: number;
  readonly adoptions: number;
  readonly retention: RetentionHistory['epochs'];
  stores: StoreStates;
  readonly stopListening: () => void;
}

export class HeadFeed {
  readonly #writer: FeedWriter;
  readonly #attached = new Map<number, Attachment>();
  readonly #paused = new Set<number>();
  #acknowledgedBytes = 0;
  #suspendedUntilMs = -Infinity;
  /** Undefined until the feed starts. */
  #stopTicks: (() => void) | undefined;

  constructor(private readonly options: HeadFeedOptions) {
    this.#writer = new FeedWriter(options.send, options.clock);
  }

  /** Idempotent. */
  start(): void {
    if (this.#stopTicks !== undefined) return;
    this.#scheduleTick();
    this.followAll();
  }

  /** Attaches a head to each replica that lacks a valid one. */
  followAll(): void {
    for (let partition = 0; partition < this.options.partitionCount; partition++) this.#follow(partition);
  }

  /** Waits until the replicas have applied all acknowledged entries. Call {@link flush} before the reply. */
  async barrier(wanted: readonly number[], barrier: ReadBarrier): Promise<Barrier> {
    const { partitions, servesAll } = this.options;
    const tenures = wanted.map((partition) => partitions.tenureOf?.(partition));
    const outcomes = await Promise.all(
      wanted.map(async (partition) => this.#replicaOf(partition) && barrier.catchUp(partitions, partition)),
    );
    this.start();
    const remote: number[] = [];
    const behind: Barrier['behind'][number][] = [];
    for (const [i, partition] of wanted.entries()) {
      const gaps = partitions.tenureOf?.(partition) === tenures[i] ? outcomes[i] : undefined;
      this.#follow(partition);
      if (gaps === undefined || (gaps.length > 0 && !servesAll())) remote.push(partition);
      else if (gaps.length > 0) behind.push({ partition, gaps });
    }
    return { nowMs: this.options.clock.nowMs(), remote, behind };
  }

  /** The barrier of all partitions, if it needs no waiting. That saves a query two messages. */
  immediateBarrier(): Barrier | undefined {
    const { partitions, partitionCount, clock } = this.options;
    if (this.#attached.size < partitionCount || partitions.areCurrent?.() !== true) return undefined;
    this.followAll();
    return { nowMs: clock.nowMs(), remote: [], behind: [] };
  }

  /** Sends every entry that has been applied. */
  flush(): void {
    this.#writer.flush();
  }

  receive(command: FeedCommand): void {
    if (command.type === 'acknowledge') this.#acknowledgedBytes = command.sentBytes;
    else if (command.type === 'resume') this.#paused.delete(command.partition);
    else {
      this.#paused.add(command.partition);
      this.#detach(command.partition);
    }
  }

  close(): void {
    this.#stopTicks?.();
    this.#stopTicks = () => undefined;
    this.#suspendedUntilMs = Infinity;
    for (const { stopListening } of this.#attached.values()) stopListening();
    this.#attached.clear();
  }

  #scheduleTick(): void {
    this.#stopTicks = this.options.clock.after(TICK_MS, () => {
      for (const [partition, attachment] of this.#attached) {
        const stores = storesOf(attachment.feed.replica);
        if (!this.#isValid(partition, attachment) || hasChanged(attachment.stores, stores))
          this.#detach(partition);
        attachment.stores = stores;
      }
      // A standby gets no query that would replace a head.
      this.followAll();
      this.#writer.heartbeat();
      this.#scheduleTick();
    });
  }

  #replicaOf(partition: number): ChangeReader | undefined {
    const { partitions } = this.options;
    if (partitions.tenureOf !== undefined && partitions.tenureOf(partition) === undefined) return undefined;
    try {
      return partitions.replica(partition);
    } catch {
      return undefined; // A scan reports the stopped partition.
    }
  }

  #isValid(
    partition: number,
    { feed: { replica }, routesSince, deletionIndex, adoptions, retention }: Attachment,
  ): boolean {
    return (
      replica === this.#replicaOf(partition) &&
      routesSince === replica.state.routes.since &&
      deletionIndex === replica.state.seriesDeletions.lastIndex &&
      adoptions === replica.revisions.adoptions &&
      retention === this.options.retention.epochs
    );
  }

  #follow(partition: number): void {
    const attachment = this.#attached.get(partition);
    if (attachment !== undefined && this.#isValid(partition, attachment)) return;
    this.#detach(partition);
    if (this.#paused.has(partition) || this.options.clock.monotonicMs() < this.#suspendedUntilMs) return;
    const replica = this.#replicaOf(partition);
    if (replica !== undefined) this.#attach(partition, replica);
  }

  #attach(partition: number, replica: ChangeReader): void {
    const { retention, logger } = this.options;
    const feed = new ReplicaFeed(replica, partition, this.#writer, retention);
    const stopListening = replica.onApplied((entry) => {
      if (this.#writer.sentBytes - this.#acknowledgedBytes <= BACKLOG_BYTES_MAX)
        return this.#add(feed, entry);
      logger.warn(
        { backlogBytesMax: BACKLOG_BYTES_MAX, retryMs: SUSPENDED_MS },
        'the query thread cannot keep up with ingest; queries use scans until the head is rebuilt',
      );
      this.#suspend();
    });
    const routesSince = replica.state.routes.since;
    const deletionIndex = replica.state.seriesDeletions.lastIndex;
    const stores = storesOf(replica);
    this.#attached.set(partition, {
      feed,
      routesSince,
      deletionIndex,
      adoptions: replica.revisions.adoptions,
      retention: retention.epochs,
      stores,
      stopListening,
    });
    this.#introduceHosts(partition, feed);
  }

  /** Never throws, because it runs while the log is applied. */
  #add(feed: ReplicaFeed, entry: RetainedEntry): void {
    try {
      feed.add(entry);
    } catch (error) {
      this.options.onFailed(error);
    }
  }

  #introduceHosts(partition: number, feed: ReplicaFeed): void {
    if (this.#attached.get(partition)?.feed !== feed) return;
    const isDone = feed.introduceHosts();
    if (!isDone) this.options.clock.after(0, () => this.#introduceHosts(partition, feed));
  }

  #detach(partition: number): void {
    const attachment = this.#attached.get(partition);
    if (attachment === undefined) return;
    attachment.stopListening();
    this.#attached.delete(partition);
    this.#writer.event({ type: 'detach', partition });
  }

  #suspend(): void {
    this.#suspendedUntilMs = this.options.clock.monotonicMs() + SUSPENDED_MS;
    for (const partition of this.#attached.keys()) this.#detach(partition);
  }
}

/** Changes when a store gains or loses history without a log entry. A failover alone changes nothing. */
function storesOf({ targets }: ChangeReader): StoreStates {
  const marks = targets.histories.map(({ mark }) => mark());
  return marks.map((mark) =>
    mark?.identity.data ? `${mark.identity.data} ${mark.lostUntil} ${mark.ends}` : undefined,
  );
}

/** A first identity is no change, because no load from an unidentified store counts as complete. */
function hasChanged(before: StoreStates, now: StoreStates): boolean {
  return before.length !== now.length || before.some((state, i) => state !== undefined && state !== now[i]);
}
