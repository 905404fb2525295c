/**
 * Brings new reports to all viewers.
 *
 * 1. Reports are gathered for TICK_MS and leave together: a thousand hosts at one second are ten frames a
 *    second for a viewer, not a thousand.
 * 2. Viewers with the same filters share a channel, and its frame is encoded once. Those that also call the
 *    subscription alike share its bytes.
 * 3. What waits is sent out before a viewer begins, so that its snapshot and the next update do not overlap.
 * 4. A viewer begins when its channel has matched all hosts. With globs that takes a while ({@link
 *    MatchQueue}); no other viewer waits for it.
 * 5. A host that is forgotten takes what was gathered of it along; what it reports later is gathered anew.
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

/** How long reports are gathered. Also how often slow viewers are looked after. */
export const TICK_MS = 100;

/** A viewer's socket. */
export interface Viewer {
  readonly bufferedBytes: number;
  send(data: string | Buffer): void;
  close(code: number, reason: string): void;
}

/** A viewer's subscription: what it calls it, and where it stands. */
interface Subscriber {
  readonly viewer: Viewer;
  readonly session: LiveSession;
  readonly id: string;
}

/** A viewer's socket as the protocol sees it, and its subscriptions by their ids. */
interface Seat {
  readonly session: LiveSession;
  readonly subscribers: Map<string, Subscriber>;
}

interface Room {
  readonly channel: LiveChannel;
  readonly subscribers: Set<Subscriber>;
  /** Those of `subscribers` that have not got their snapshot. */
  readonly waiting: Set<Subscriber>;
  generation: number;
}

export interface LiveHubOptions {
  readonly clock: Clock;
  readonly latest: LatestTable;
  /** False until it is known which hosts there are. */
  readonly ready: () => boolean;
  readonly status: () => SourceStatus;
  readonly intervalMs: () => number;
  readonly backends: Readonly<Record<string, string>>;
}

/** What the hub does at the moment, for status and metrics. */
export interface LiveCounts {
  readonly viewers: number;
  readonly channels: number;
  /** Frames encoded and frames sent since the start: their ratio is what sharing saves. */
  readonly framesEncoded: number;
  readonly framesSent: number;
}

export class LiveHub {
  readonly #options: LiveHubOptions;
  readonly #seats = new Map<Viewer, Seat>();
  readonly #rooms = new Map<string, Room>();
  readonly #matching: MatchQueue;
  #gathered: LiveReport[] = [];
  readonly #forgotten = new Set<string>();
  #encoded = 0;
  #sent = 0;
  #cancelTick = (): void => undefined;

  constructor(options: LiveHubOptions) {
    this.#options = options;
    this.#matching = new MatchQueue(options.clock, (channel) => this.#onSettled(channel));
  }

  get counts(): LiveCounts {
    const viewers = this.#seats.size;
    return { viewers, channels: this.#rooms.size, framesEncoded: this.#encoded, framesSent: this.#sent };
  }

  start(): void {
    this.#cancelTick = this.#options.clock.after(TICK_MS, () => {
      this.#tick();
      this.start();
    });
  }

  /** Says goodbye to everyone; they come back to another gateway, or to this one's successor. */
  stop(): void {
    this.#cancelTick();
    this.#matching.stop();
    const farewell = encodeFrame({ type: 'closing', reason: 'the gateway is stopping', retryAfterMs: 500 });
    for (const viewer of this.#seats.keys()) {
      viewer.send(farewell);
      viewer.close(CLOSE_GOING_AWAY, 'the gateway is stopping');
    }
  }

  enter(viewer: Viewer, guard?: FrameGuard): void {
    const { clock, intervalMs, backends, status } = this.#options;
    this.#seats.set(viewer, { session: new LiveSession(guard), subscribers: new Map() });
    const serverTimeMs = clock.nowMs();
    this.#say(viewer, {
      type: 'welcome',
      serverTimeMs,
      intervalMs: intervalMs(),
      backends,
      status: status(),
    });
  }

  receive(viewer: Viewer, text: string): void {
    const session = this.#seats.get(viewer)?.session;
    if (session !== undefined) this.#perform(viewer, session, session.receive(text, this.#moment(viewer)));
  }

  leave(viewer: Viewer): void {
    const session = this.#seats.get(viewer)?.session;
    for (const [id, channel] of session?.channels() ?? []) this.#abandon(viewer, id, channel);
    this.#seats.delete(viewer);
  }

  publish(reports: readonly LiveReport[]): void {
    for (const report of reports) this.#gathered.push(report);
  }

  /** These hosts are gone, with all that they reported up to now. */
  forget(hostIds: readonly string[]): void {
    for (const hostId of hostIds) this.#forgotten.add(hostId);
    this.#gathered = this.#gathered.filter(({ hostId }) => !this.#forgotten.has(hostId));
  }

  /** The table was filled anew: everyone begins, or begins again. */
  restart(): void {
    this.#gathered = [];
    this.#flush();
    for (const room of this.#rooms.values()) this.#beginAgain(room);
  }

  /** Tells every viewer, whatever it subscribed to. */
  tell(frame: Extract<ServerFrame, { type: 'status' | 'settings' }>): void {
    const text = encodeFrame(frame);
    this.#encoded++;
    for (const viewer of this.#seats.keys()) this.#send(viewer, text);
  }

  #tick(): void {
    this.#flush();
    for (const [viewer, { session }] of this.#seats) {
      this.#perform(viewer, session, session.drain(this.#moment(viewer)));
    }
  }

  #flush(): void {
    const reports = this.#gathered;
    const forgotten = new Set(this.#forgotten);
    this.#gathered = [];
    this.#forgotten.clear();
    for (const room of this.#rooms.values()) {
      const update = room.channel.update(reports, this.#options.clock.nowMs(), forgotten);
      if (!room.channel.settled) this.#matching.add(room.channel);
      if (room.channel.generation !== room.generation) this.#beginAgain(room);
      else if (update !== undefined) this.#share(room, update);
    }
  }

  #share({ channel, subscribers }: Room, update: ChannelUpdate): void {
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

  #beginAgain(room: Room): void {
    room.generation = room.channel.generation;
    for (const subscriber of room.subscribers) {
      subscriber.session.wait(subscriber.id, room.channel);
      room.waiting.add(subscriber);
    }
    this.#beginWaiting(room);
  }

  /** Gives those who wait their snapshot, if it would be whole by now (invariant 4). */
  #beginWaiting({ channel, waiting }: Room): void {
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
    const room = this.#rooms.get(channel.filter.key);
    if (room === undefined || room.waiting.size === 0) return; // What was matched leaves with the next tick.
    this.#flush();
    this.#beginWaiting(room);
  }

  #open(viewer: Viewer, session: LiveSession, frame: SubscribeFrame): void {
    this.#flush();
    const filter = compileFilter(frame);
    let room = this.#rooms.get(filter.key);
    if (room === undefined) {
      room = { channel: new LiveChannel(filter), subscribers: new Set(), waiting: new Set(), generation: 0 };
      this.#rooms.set(filter.key, room);
    }
    const subscriber = { viewer, session, id: frame.id };
    session.wait(frame.id, room.channel);
    this.#seats.get(viewer)?.subscribers.set(frame.id, subscriber);
    room.subscribers.add(subscriber);
    room.waiting.add(subscriber);
    this.#beginWaiting(room);
  }

  #abandon(viewer: Viewer, id: string, channel: LiveChannel): void {
    const room = this.#rooms.get(channel.filter.key);
    const seat = this.#seats.get(viewer);
    const subscriber = seat?.subscribers.get(id);
    if (room === undefined || subscriber === undefined) return;
    seat?.subscribers.delete(id);
    room.subscribers.delete(subscriber);
    room.waiting.delete(subscriber);
    if (room.subscribers.size > 0) return;
    this.#rooms.delete(channel.filter.key);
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

  #say(viewer: Viewer, frame: ServerFrame): void {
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
