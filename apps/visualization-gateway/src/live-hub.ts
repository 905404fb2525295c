/**
 * Broadcasts new reports to viewers.
 *
 * 1. Reports are batched for TICK_MS, so a thousand hosts that report every second cause ten frames per
 *    second for a viewer, not a thousand.
 * 2. Viewers with the same filters share a channel, whose frame is encoded once. If they also use the same
 *    subscription id, they share the same buffer.
 * 3. Pending reports are flushed before a viewer starts, so its snapshot and the next update do not overlap.
 * 4. A viewer starts when its channel has matched all hosts. Matching globs takes time ({@link MatchQueue}),
 *    but delays no other viewer.
 * 5. Deleting a host drops its pending reports. Its later reports are batched as usual.
 */
import type { Clock } from '@ringwatch/kernel';
import {
  CLOSE_GOING_AWAY,
  compileFilter,
  encodeFrame,
  LiveChannel,
  LiveSession,
  updateHead,
  type ChannelUpdate,
  type FrameGuard,
  type HostLimit,
  type LatestTable,
  type LiveReport,
  type ServerFrame,
  type SessionEffect,
  type SessionMoment,
  type SourceStatus,
  type SubscribeFrame,
} from '@ringwatch/live';
import { MatchQueue } from './match-queue.ts';

/** The batching interval. Slow viewers are drained at the same interval. */
export const TICK_MS = 100;

/** A viewer's socket. */
export interface Viewer {
  readonly bufferedBytes: number;
  send(data: string | Buffer): void;
  close(code: number, reason: string): void;
}

/** One subscription of a viewer, with the id that the viewer chose. */
interface Subscriber {
  readonly viewer: Viewer;
  readonly session: LiveSession;
  readonly id: string;
}

/** A viewer's protocol session, and its subscriptions by id. */
interface ViewerState {
  readonly session: LiveSession;
  readonly subscribers: Map<string, Subscriber>;
}

interface ChannelGroup {
  readonly channel: LiveChannel;
  readonly subscribers: Set<Subscriber>;
  /** The subscribers that still wait for their snapshot. */
  readonly waiting: Set<Subscriber>;
  generation: number;
}

export interface LiveHubOptions {
  readonly clock: Clock;
  readonly latest: LatestTable;
  /** False until the first snapshot from the brokers is complete. */
  readonly ready: () => boolean;
  readonly status: () => SourceStatus;
  readonly intervalMs: () => number;
  readonly backends: Readonly<Record<string, string>>;
}

/** The hub's counts, for status and metrics. */
export interface LiveCounts {
  readonly viewers: number;
  readonly channels: number;
  /** Totals since the start. Their ratio shows how much the sharing of frames saves. */
  readonly framesEncoded: number;
  readonly framesSent: number;
}

export class LiveHub {
  readonly #options: LiveHubOptions;
  readonly #viewers = new Map<Viewer, ViewerState>();
  readonly #groups = new Map<string, ChannelGroup>();
  readonly #matching: MatchQueue;
  #pending: LiveReport[] = [];
  readonly #deleted = new Set<string>();
  #encoded = 0;
  #sent = 0;
  #cancelTick = (): void => undefined;

  constructor(options: LiveHubOptions) {
    this.#options = options;
    this.#matching = new MatchQueue(options.clock, (channel) => this.#onSettled(channel));
  }

  get counts(): LiveCounts {
    const viewers = this.#viewers.size;
    return { viewers, channels: this.#groups.size, framesEncoded: this.#encoded, framesSent: this.#sent };
  }

  start(): void {
    this.#cancelTick = this.#options.clock.after(TICK_MS, () => {
      this.#tick();
      this.start();
    });
  }

  /** Disconnects all viewers, which then reconnect to another gateway or to this one after its restart. */
  stop(): void {
    this.#cancelTick();
    this.#matching.stop();
    const farewell = encodeFrame({ type: 'closing', reason: 'the gateway is stopping', retryAfterMs: 500 });
    for (const viewer of this.#viewers.keys()) {
      viewer.send(farewell);
      viewer.close(CLOSE_GOING_AWAY, 'the gateway is stopping');
    }
  }

  enter(viewer: Viewer, guard?: FrameGuard): void {
    const { clock, intervalMs, backends, status } = this.#options;
    this.#viewers.set(viewer, { session: new LiveSession(guard), subscribers: new Map() });
    const serverTimeMs = clock.nowMs();
    this.#sendFrame(viewer, {
      type: 'welcome',
      serverTimeMs,
      intervalMs: intervalMs(),
      backends,
      status: status(),
    });
  }

  receive(viewer: Viewer, text: string): void {
    const session = this.#viewers.get(viewer)?.session;
    if (session !== undefined) this.#perform(viewer, session, session.receive(text, this.#moment(viewer)));
  }

  leave(viewer: Viewer): void {
    const session = this.#viewers.get(viewer)?.session;
    for (const [id, channel] of session?.channels() ?? []) this.#abandon(viewer, id, channel);
    this.#viewers.delete(viewer);
  }

  publish(reports: readonly LiveReport[]): void {
    for (const report of reports) this.#pending.push(report);
  }

  /** Drops the pending reports of deleted hosts, and announces the deletion with the next update. */
  deleteHosts(hostIds: readonly string[]): void {
    for (const hostId of hostIds) this.#deleted.add(hostId);
    this.#pending = this.#pending.filter(({ hostId }) => !this.#deleted.has(hostId));
  }

  /** Sends every subscriber a new snapshot, after the table has been reloaded. */
  restart(): void {
    this.#pending = [];
    this.#flush();
    for (const group of this.#groups.values()) this.#beginAgain(group);
  }

  /** Sends a frame to every viewer, regardless of its subscriptions. */
  broadcast(frame: Extract<ServerFrame, { type: 'status' | 'settings' }>): void {
    const text = encodeFrame(frame);
    this.#encoded++;
    for (const viewer of this.#viewers.keys()) this.#send(viewer, text);
  }

  #tick(): void {
    this.#flush();
    for (const [viewer, { session }] of this.#viewers) {
      this.#perform(viewer, session, session.drain(this.#moment(viewer)));
    }
  }

  #flush(): void {
    const reports = this.#pending;
    const deleted = new Set(this.#deleted);
    this.#pending = [];
    this.#deleted.clear();
    for (const group of this.#groups.values()) {
      const update = group.channel.update(reports, this.#options.clock.nowMs(), deleted);
      if (!group.channel.settled) this.#matching.add(group.channel);
      if (group.channel.generation !== group.generation) this.#beginAgain(group);
      else if (update !== undefined) this.#share(group, update);
    }
  }

  #share({ channel, subscribers }: ChannelGroup, update: ChannelUpdate): void {
    this.#encoded++;
    const body = Buffer.from(update.body);
    const texts = new Map<string, Buffer>();
    for (const { viewer, session, id } of subscribers) {
      let text = texts.get(id);
      if (text === undefined) {
        text = Buffer.concat([Buffer.from(updateHead(id)), body]);
        texts.set(id, text);
      }
      this.#perform(viewer, session, session.offer(id, channel, update, this.#moment(viewer)), text);
    }
  }

  #beginAgain(group: ChannelGroup): void {
    group.generation = group.channel.generation;
    for (const subscriber of group.subscribers) {
      subscriber.session.wait(subscriber.id, group.channel);
      group.waiting.add(subscriber);
    }
    this.#beginWaiting(group);
  }

  /** Sends the waiting subscribers their snapshot, if it is complete (invariant 4). */
  #beginWaiting({ channel, waiting }: ChannelGroup): void {
    const { latest, ready } = this.#options;
    if (waiting.size === 0 || !ready()) return;
    if (!channel.prepare(latest.values())) return this.#matching.add(channel);
    const limited = this.#limitOf(channel);
    const snapshot = { ...channel.snapshot(latest.values()), ...(limited && { limited }) };
    for (const subscriber of waiting) {
      waiting.delete(subscriber);
      const { viewer, session, id } = subscriber;
      this.#perform(viewer, session, session.begin(id, channel, snapshot, this.#moment(viewer)));
    }
  }

  /** The table's limit, if `channel` may lack hosts because of it. */
  #limitOf({ filter }: LiveChannel): HostLimit | undefined {
    const { latest } = this.#options;
    const ids = filter.ids === undefined ? undefined : [...filter.ids];
    return ids?.every((hostId) => !latest.isDisplaced(hostId)) === true ? undefined : latest.limit;
  }

  #onSettled(channel: LiveChannel): void {
    const group = this.#groups.get(channel.filter.key);
    if (group === undefined || group.waiting.size === 0) return; // The next tick sends the matches.
    this.#flush();
    this.#beginWaiting(group);
  }

  #open(viewer: Viewer, session: LiveSession, frame: SubscribeFrame): void {
    this.#flush();
    const filter = compileFilter(frame);
    let group = this.#groups.get(filter.key);
    if (group === undefined) {
      group = { channel: new LiveChannel(filter), subscribers: new Set(), waiting: new Set(), generation: 0 };
      this.#groups.set(filter.key, group);
    }
    const subscriber = { viewer, session, id: frame.id };
    session.wait(frame.id, group.channel);
    this.#viewers.get(viewer)?.subscribers.set(frame.id, subscriber);
    group.subscribers.add(subscriber);
    group.waiting.add(subscriber);
    this.#beginWaiting(group);
  }

  #abandon(viewer: Viewer, id: string, channel: LiveChannel): void {
    const group = this.#groups.get(channel.filter.key);
    const state = this.#viewers.get(viewer);
    const subscriber = state?.subscribers.get(id);
    if (group === undefined || subscriber === undefined) return;
    state?.subscribers.delete(id);
    group.subscribers.delete(subscriber);
    group.waiting.delete(subscriber);
    if (group.subscribers.size > 0) return;
    this.#groups.delete(channel.filter.key);
    this.#matching.remove(channel);
  }

  #perform(viewer: Viewer, session: LiveSession, effects: readonly SessionEffect[], shared?: Buffer): void {
    for (const effect of effects) {
      switch (effect.kind) {
        case 'send':
          this.#encoded++;
          this.#send(viewer, effect.text);
          break;
        case 'forward':
          if (shared !== undefined) this.#send(viewer, shared);
          break;
        case 'open':
          this.#open(viewer, session, effect.frame);
          break;
        case 'drop':
          this.#abandon(viewer, effect.id, effect.channel);
          break;
        case 'close':
          viewer.close(effect.code, effect.reason);
          break;
      }
    }
  }

  #sendFrame(viewer: Viewer, frame: ServerFrame): void {
    this.#encoded++;
    this.#send(viewer, encodeFrame(frame));
  }

  #send(viewer: Viewer, data: string | Buffer): void {
    this.#sent++;
    viewer.send(data);
  }

  #moment(viewer: Viewer): SessionMoment {
    const { clock } = this.#options;
    return {
      bufferedBytes: viewer.bufferedBytes,
      monotonicMs: clock.monotonicMs(),
      wallMs: clock.nowMs(),
    };
  }
}
