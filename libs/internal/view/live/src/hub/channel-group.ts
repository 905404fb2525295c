/**
 * A channel and its subscriptions. Each subscription is waiting (for a snapshot or for its resume to be
 * decided), replaying, or following the channel's shared updates.
 *
 * 1. A subscription starts only directly after a flush, and only when the channel has matched all hosts.
 * 2. A resumable group holds a batch back until all of its reports are matched. Glob matching therefore
 *    drops no report, and a position never runs ahead of the reports.
 * 3. A resumable subscription that has started receives `reset` before any further snapshot.
 * 4. That snapshot waits, for at most AHEAD_MS_MAX, until the gateway has reached the viewer's position. An
 *    older snapshot would restore deleted hosts and repeat their reports.
 */
import type { Clock } from '@ringwatch/kernel';
import type { ChannelSnapshot, ChannelUpdate, LiveChannel } from '../channel.ts';
import { encodeFrame, updateHead, type Position, type ResetReason } from '../frame.ts';
import type { LatestTable } from '../latest-table.ts';
import { CONFLATE_FROM_BYTES } from '../limits.ts';
import type { LiveReport } from '../live-report.ts';
import type { LiveSession, SessionEffect, SessionMoment } from '../session.ts';
import { AHEAD_MS_MAX, Replay, type ReplaySource } from './replay.ts';

/** Maximum reports that are held back for matching. Beyond it, the subscriptions are reset. */
const HELD_REPORTS_MAX = 500_000;
/** A replay ends only below this much unsent data, so that the next update is not conflated. */
const JOIN_BELOW_BYTES = CONFLATE_FROM_BYTES / 4;

/** The session of one viewer, and the means to act on its socket. */
export interface ViewerLink {
  readonly session: LiveSession;
  /** @param earlier a moment of the same broadcast, whose times are reused. */
  moment(earlier?: SessionMoment): SessionMoment;
  /** @param shared the frame that a `forward` effect sends. */
  perform(effects: readonly SessionEffect[], shared?: string | Buffer): void;
}

export interface Subscriber {
  readonly link: ViewerLink;
  /** The id that the viewer chose. */
  readonly id: string;
  readonly everyMs: number;
}

/** The changes between two flushes of the hub. Deletions apply before the reports. */
export interface Batch {
  readonly reports: readonly LiveReport[];
  readonly deleted: ReadonlySet<string>;
  /** The positions before and after the batch; undefined while the feed reloads. */
  readonly before: Position | undefined;
  readonly after: Position | undefined;
}

/** Receives one call per `resumed` or `reset` frame, for metrics. */
export interface ResumeObserver {
  onResume(): void;
  onReset(reason: ResetReason): void;
}

/** The state that a hub shares with its groups. */
export interface GroupContext {
  readonly clock: Clock;
  readonly latest: LatestTable;
  readonly replay: ReplaySource;
  readonly ready: () => boolean;
  /** The position of the hub's last flush. */
  readonly position: () => Position | undefined;
  readonly totals: { framesEncoded: number };
  readonly observer: ResumeObserver | undefined;
}

export class ChannelGroup {
  /** The waiting subscribers, each with the position that it wants to resume from. */
  readonly #waiting = new Map<Subscriber, Position | undefined>();
  readonly #replaying = new Map<Subscriber, Replay>();
  readonly #following = new Set<Subscriber>();
  /** The position that a waiting subscriber had before its reset, and the end of its wait (invariant 4). */
  readonly #floors = new Map<Subscriber, { readonly floor: Position; readonly untilMs: number }>();
  #held: Batch[] = [];
  #generation = 0;
  /** The last position that all following subscribers were offered. */
  #announced: Position | undefined;

  constructor(
    readonly key: string,
    readonly channel: LiveChannel,
    private readonly context: GroupContext,
  ) {}

  get size(): number {
    return this.#waiting.size + this.#replaying.size + this.#following.size;
  }

  /** True if the group has no work until one of its hosts changes. */
  get idle(): boolean {
    return this.#waiting.size + this.#replaying.size + this.#held.length === 0 && this.channel.settled;
  }

  /** True if subscribers or reports wait for the channel's matching. */
  get blocked(): boolean {
    return this.#waiting.size + this.#held.length > 0;
  }

  /** The position up to which the channel has shared its updates. */
  get #position(): Position | undefined {
    return this.#held.length > 0 ? this.#held[0]?.before : this.context.position();
  }

  add(subscriber: Subscriber, from: Position | undefined): void {
    subscriber.link.session.wait(subscriber.id, this.channel, subscriber.everyMs);
    this.#waiting.set(subscriber, from);
  }

  remove(subscriber: Subscriber): void {
    this.#waiting.delete(subscriber);
    this.#replaying.delete(subscriber);
    this.#following.delete(subscriber);
    this.#floors.delete(subscriber);
  }

  /** Shares `batch` and any earlier reports whose matching has finished. */
  publish(batch: Batch): void {
    if (!this.channel.lossless) return this.#share(batch.reports, batch.deleted, undefined);
    if (batch.deleted.size > 0) this.#held = this.#held.map((held) => withoutHosts(held, batch.deleted));
    if (batch.reports.length + batch.deleted.size > 0) this.#held.push(batch);
    while (this.#held[0] !== undefined && this.channel.requestMatches(this.#held[0].reports)) {
      const { reports, deleted, after } = this.#held.shift() as Batch;
      this.#share(reports, deleted, after);
    }
    if (this.#held.reduce((sum, { reports }) => sum + reports.length, 0) > HELD_REPORTS_MAX) this.restart();
  }

  /** Sends the current position to the following subscribers of a resumable group, if it has changed. */
  announcePosition(): void {
    const position = this.#position;
    if (position === undefined || position === this.#announced) return;
    this.#offerAll(this.channel.positionUpdate(position, this.context.clock.nowMs()));
  }

  /** Makes every started subscription wait for a new snapshot. */
  restart(): void {
    this.#generation = this.channel.generation;
    const deleted = new Set(this.#held.flatMap((batch) => [...batch.deleted]));
    this.#held = [];
    for (const subscriber of [...this.#following, ...this.#replaying.keys()]) {
      this.#reset(subscriber, 'source_reset');
    }
    if (deleted.size > 0) this.#share([], deleted, undefined); // Clears the channel's cache of these hosts.
  }

  /** Starts the waiting subscriptions if possible. The hub must have just flushed (invariant 1). */
  startWaiting(): void {
    const { latest, ready, replay } = this.context;
    const position = this.channel.lossless ? this.#position : undefined;
    if (this.#waiting.size === 0 || this.#held.length > 0 || !ready()) return;
    if (this.channel.lossless && position === undefined) return;
    if ([...this.#waiting.keys()].every((subscriber) => this.#isAhead(subscriber))) return;
    if (!this.channel.prepare(latest.values())) return;
    if (this.#following.size === 0) this.#announced = position;
    const snapshot = { ...this.#snapshot(), ...(position && { position }) };
    // The copy is needed because a rejected resume adds its subscriber again.
    for (const [subscriber, from] of Array.from(this.#waiting)) {
      if (!this.#waiting.has(subscriber)) continue; // Its socket was closed meanwhile.
      if (from !== undefined && !replay.prepare(from)) continue;
      if (from !== undefined && this.#resume(subscriber, from, snapshot)) continue;
      if (this.#isAhead(subscriber)) continue;
      const { link, id } = subscriber;
      this.remove(subscriber);
      this.#following.add(subscriber);
      link.perform(link.session.begin(id, this.channel, snapshot, link.moment()));
    }
  }

  /** Advances the replays in round-robin order. Each read that starts before `deadlineMs` is completed. */
  advanceReplays(deadlineMs: number): void {
    const position = this.#position;
    if (position === undefined) return;
    for (const [subscriber, replay] of Array.from(this.#replaying)) {
      const nowMs = this.context.clock.monotonicMs();
      if (nowMs >= deadlineMs) return;
      if (!this.#replaying.delete(subscriber)) continue;
      this.#replaying.set(subscriber, replay);
      if (replay.expired) this.#reset(subscriber, 'position_expired');
      else if (replay.isTooFarAhead(position, nowMs)) this.#reset(subscriber, 'position_ahead');
      else this.#advance(subscriber, replay, position, deadlineMs);
    }
  }

  #advance(subscriber: Subscriber, replay: Replay, position: Position, deadlineMs: number): void {
    const { link, id } = subscriber;
    let at = link.moment();
    // A replay that filled the viewer's buffer would get the viewer's other subscriptions conflated.
    const limitBytes = CONFLATE_FROM_BYTES / ([...link.session.channels()].length > 1 ? 2 : 1);
    while (at.bufferedBytes < limitBytes && at.monotonicMs < deadlineMs) {
      const update = replay.read(position, at.wallMs, limitBytes - at.bufferedBytes);
      if (update === undefined) break;
      if (update.reports.length + update.forgotten.length > 0) {
        link.perform(link.session.offer(id, this.channel, update, at), updateHead(id) + update.body);
      }
      at = link.moment();
    }
    if (!replay.isAt(position) || at.bufferedBytes >= JOIN_BELOW_BYTES) return;
    if (this.#replaying.delete(subscriber)) this.#following.add(subscriber);
    // The skipped entries may have changed the host metadata that was queued when the replay began.
    if (replay.beganAhead) link.session.refreshHosts(id, this.#snapshot().hosts);
    this.#announced = undefined;
  }

  /** Returns false, after sending `reset`, if the subscription cannot resume from `from`. */
  #resume(subscriber: Subscriber, from: Position, { position, hosts }: ChannelSnapshot): boolean {
    const { link, id } = subscriber;
    const current = position as Position;
    const sameLog = from.logId === current.logId && from.indexes.length === current.indexes.length;
    const replay = new Replay(this.context.replay, this.channel, from, current);
    if (!sameLog || replay.expired) {
      this.#reset(subscriber, sameLog ? 'position_expired' : 'log_changed');
      return false;
    }
    this.context.observer?.onResume();
    this.#waiting.delete(subscriber);
    this.#replaying.set(subscriber, replay);
    link.perform(link.session.resume(id, hosts, link.moment()));
    return true;
  }

  /** True while the subscriber's snapshot must wait for the gateway to catch up (invariant 4). */
  #isAhead(subscriber: Subscriber): boolean {
    const [wait, current] = [this.#floors.get(subscriber), this.#position];
    if (wait === undefined || wait.floor.logId !== current?.logId) return false;
    if (this.context.clock.monotonicMs() >= wait.untilMs) return false;
    return current.indexes.some((index, partition) => index < (wait.floor.indexes[partition] ?? 0));
  }

  #reset(subscriber: Subscriber, reason: ResetReason): void {
    const floor =
      this.#waiting.get(subscriber) ?? this.#replaying.get(subscriber)?.position ?? this.#announced;
    this.remove(subscriber);
    this.add(subscriber, undefined);
    if (!this.channel.lossless) return;
    if (floor !== undefined && reason !== 'position_ahead')
      this.#floors.set(subscriber, { floor, untilMs: this.context.clock.monotonicMs() + AHEAD_MS_MAX });
    this.context.observer?.onReset(reason);
    const text = encodeFrame({ type: 'reset', id: subscriber.id, reason });
    subscriber.link.perform([{ kind: 'send', text }]);
  }

  #share(reports: Batch['reports'], deleted: Batch['deleted'], position: Position | undefined): void {
    const update = this.channel.update(reports, this.context.clock.nowMs(), deleted, position);
    if (this.channel.generation !== this.#generation) this.restart();
    else if (update !== undefined) this.#offerAll(update);
  }

  /** Encodes the update once. Subscribers with the same id also share the buffer. */
  #offerAll(update: ChannelUpdate): void {
    this.#announced = update.position;
    if (this.#following.size === 0) return;
    this.context.totals.framesEncoded++;
    const body = Buffer.from(update.body);
    const frames = new Map<string, Buffer>();
    let at: SessionMoment | undefined;
    for (const { link, id } of this.#following) {
      let frame = frames.get(id);
      if (frame === undefined) {
        frame = Buffer.concat([Buffer.from(updateHead(id)), body]);
        frames.set(id, frame);
      }
      at = link.moment(at);
      link.perform(link.session.offer(id, this.channel, update, at), frame);
    }
  }

  /** The snapshot has the table's limit if the channel may lack hosts because of it. */
  #snapshot(): ChannelSnapshot {
    const { latest } = this.context;
    const { ids } = this.channel.filter;
    const isWhole = ids !== undefined && [...ids].every((hostId) => !latest.isDisplaced(hostId));
    const limited = isWhole ? undefined : latest.limit;
    return { ...this.channel.snapshot(latest.values()), ...(limited && { limited }) };
  }
}

function withoutHosts(batch: Batch, hostIds: ReadonlySet<string>): Batch {
  return { ...batch, reports: batch.reports.filter(({ hostId }) => !hostIds.has(hostId)) };
}
