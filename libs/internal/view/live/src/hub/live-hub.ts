/**
 * Broadcasts new reports to viewers.
 *
 * 1. Reports are batched for TICK_MS, so a thousand hosts that report every second cause ten frames per
 *    second for a viewer, not a thousand.
 * 2. Viewers with the same filters share a {@link ChannelGroup}, whose frame is encoded once. Resumable
 *    subscriptions have groups of their own, because their frames carry positions.
 * 3. Pending reports are flushed before a viewer starts, so its snapshot and the next update do not overlap.
 * 4. Matching globs takes time ({@link MatchQueue}), but delays no other group.
 * 5. Deleting a host drops its pending reports. Its later reports are batched as usual.
 * 6. A tick visits only the groups and viewers that have work. A hub without viewers has no ticks, and
 *    batches nothing, because a new viewer starts from the table or from the replay buffer.
 */
import { UNKNOWN_CLIENT, type Clock } from '@ringwatch/kernel';
import { LiveChannel } from '../channel.ts';
import { compileFilter } from '../filter.ts';
import {
  encodeFrame,
  type LiveFeature,
  type Position,
  type ServerFrame,
  type SourceStatus,
  type SubscribeFrame,
} from '../frame.ts';
import type { LatestTable } from '../latest-table.ts';
import { CLOSE_GOING_AWAY, CONFLATE_FROM_BYTES } from '../limits.ts';
import type { LiveReport } from '../live-report.ts';
import type { SampleLink } from '../samples/sample-stream.ts';
import { ViewerSamples, type SampleSource } from '../samples/viewer-samples.ts';
import { LiveSession, type FrameGuard, type SessionEffect, type SessionMoment } from '../session.ts';
import {
  ChannelGroup,
  type GroupContext,
  type ResumeObserver,
  type Subscriber,
  type ViewerLink,
} from './channel-group.ts';
import { GroupIndex } from './group-index.ts';
import { MatchQueue } from './match-queue.ts';
import type { ReplaySource } from './replay.ts';

/** The batching interval. Slow viewers are drained at the same interval. */
export const TICK_MS = 100;
/** The interval at which resumable subscriptions without reports receive a new position. */
export const POSITION_EVERY_MS = 5_000;
/** The features that every hub implements. */
export const HUB_FEATURES: readonly LiveFeature[] = ['resume', 'everyMs'];
/** The time that all replays together may use before, and again after, the flush of a tick. */
const REPLAY_SLICE_MS = 15;

/** A viewer's socket. */
export interface Viewer {
  readonly bufferedBytes: number;
  send(data: string | Buffer): void;
  close(code: number, reason: string): void;
}

interface ViewerState extends ViewerLink {
  readonly viewer: Viewer;
  readonly samples: ViewerSamples | undefined;
  readonly subscriptions: Map<string, { readonly subscriber: Subscriber; readonly group: ChannelGroup }>;
}

export interface LiveHubOptions {
  readonly clock: Clock;
  readonly latest: LatestTable;
  readonly replay: ReplaySource;
  /** Called before a subscription to reports starts. */
  readonly onSubscribe?: (() => void) | undefined;
  /** False while subscriptions must wait for a snapshot from the brokers. */
  readonly ready: () => boolean;
  /** The position of all published changes: the same object until it changes. Undefined during a reload. */
  readonly position: () => Position | undefined;
  readonly status: () => SourceStatus;
  readonly intervalMs: () => number;
  readonly backends: Readonly<Record<string, string>>;
  /** The features that `welcome` lists, read for every new viewer. Default: {@link HUB_FEATURES}. */
  readonly features?: (() => readonly LiveFeature[]) | undefined;
  readonly observer?: ResumeObserver | undefined;
  /** Adds the feature `samples`. */
  readonly samples?: SampleSource | undefined;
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
  readonly #context: GroupContext;
  readonly #matching: MatchQueue;
  readonly #viewers = new Map<Viewer, ViewerState>();
  readonly #groups = new GroupIndex();
  /** The viewers and groups that the next tick must visit (invariant 6). */
  readonly #busyViewers = new Set<ViewerState>();
  readonly #busyGroups = new Set<ChannelGroup>();
  readonly #totals = { framesEncoded: 0, framesSent: 0 };
  #pending: LiveReport[] = [];
  #deleted = new Set<string>();
  #position: Position | undefined;
  /** The groups whose next position is due on each tick of a period, which spreads the frames evenly. */
  readonly #phases = Array.from({ length: POSITION_EVERY_MS / TICK_MS }, () => new Set<ChannelGroup>());
  #ticks = 0;
  #resumableGroups = 0;
  #isRunning = false;
  #cancelTick: (() => void) | undefined;

  constructor(options: LiveHubOptions) {
    const { clock, latest, replay, ready, observer } = options;
    this.#options = options;
    this.#context = {
      clock,
      latest,
      replay,
      ready,
      observer,
      position: () => this.#position,
      totals: this.#totals,
    };
    this.#matching = new MatchQueue(clock, (channel) => this.#onSettled(channel));
  }

  get counts(): LiveCounts {
    return { viewers: this.#viewers.size, channels: this.#groups.size, ...this.#totals };
  }

  start(): void {
    this.#isRunning = true;
    this.#armTick();
  }

  /** Disconnects all viewers, which then reconnect to another gateway or to this one after its restart. */
  stop(): void {
    this.#isRunning = false;
    this.#cancelTick?.();
    this.#cancelTick = undefined;
    this.#matching.stop();
    const farewell = encodeFrame({ type: 'closing', reason: 'the gateway is stopping', retryAfterMs: 500 });
    for (const { viewer, samples } of this.#viewers.values()) {
      samples?.closeAll();
      viewer.send(farewell);
      viewer.close(CLOSE_GOING_AWAY, 'the gateway is stopping');
    }
  }

  enter(viewer: Viewer, guard?: FrameGuard, client: string = UNKNOWN_CLIENT): void {
    const { clock, intervalMs, backends, status, features, samples: source } = this.#options;
    const link: SampleLink = {
      moment: (earlier?: SessionMoment) => ({
        bufferedBytes: viewer.bufferedBytes,
        monotonicMs: earlier?.monotonicMs ?? clock.monotonicMs(),
        wallMs: earlier?.wallMs ?? clock.nowMs(),
      }),
      perform: (effects, shared) => this.#perform(state, effects, shared),
    };
    const samples = source && new ViewerSamples(source, link, clock, client);
    const session = new LiveSession(guard, samples);
    const state: ViewerState = { ...link, viewer, samples, session, subscriptions: new Map() };
    this.#viewers.set(viewer, state);
    this.#armTick();
    const text = encodeFrame({
      type: 'welcome',
      serverTimeMs: clock.nowMs(),
      intervalMs: intervalMs(),
      backends,
      status: status(),
      features: [...(features?.() ?? HUB_FEATURES), ...(samples === undefined ? [] : ['samples'])],
    });
    state.perform([{ kind: 'send', text }]);
  }

  receive(viewer: Viewer, text: string): void {
    const state = this.#viewers.get(viewer);
    state?.perform(state.session.receive(text, state.moment()));
  }

  leave(viewer: Viewer): void {
    const state = this.#viewers.get(viewer);
    if (state === undefined) return;
    for (const id of state.subscriptions.keys()) this.#unsubscribe(state, id);
    state.samples?.closeAll();
    this.#viewers.delete(viewer);
    this.#busyViewers.delete(state);
  }

  publish(reports: readonly LiveReport[]): void {
    if (this.#viewers.size === 0) return;
    for (const report of reports) this.#pending.push(report);
  }

  /** Drops the pending reports of deleted hosts, and announces the deletion with the next update. */
  deleteHosts(hostIds: readonly string[]): void {
    const deleted = new Set(hostIds);
    if (this.#viewers.size > 0) for (const hostId of hostIds) this.#deleted.add(hostId);
    this.#pending = this.#pending.filter(({ hostId }) => !deleted.has(hostId));
  }

  /** Sends every subscriber a new snapshot, after the table has been reloaded. */
  restart(): void {
    this.#pending = [];
    this.#flush(undefined); // The reload may have skipped reports, so this update has no position.
    this.#position = this.#options.position();
    for (const group of this.#groups.values()) {
      group.restart();
      this.#startWaiting(group);
    }
  }

  /** Sends a frame to every viewer, regardless of its subscriptions. */
  broadcast(frame: Extract<ServerFrame, { type: 'status' | 'settings' }>): void {
    const text = encodeFrame(frame);
    this.#totals.framesEncoded++;
    for (const state of this.#viewers.values()) state.perform([{ kind: 'forward' }], text);
  }

  #armTick(): void {
    if (!this.#isRunning || this.#viewers.size === 0) return;
    this.#cancelTick ??= this.#options.clock.after(TICK_MS, () => {
      this.#cancelTick = undefined;
      this.#tick();
      this.#armTick();
    });
  }

  #tick(): void {
    // A scoped hub can be slightly ahead of the shared buffer. Its replays catch up before the flush.
    this.#advanceReplays();
    this.#flush(this.#options.position());
    this.#advanceReplays();
    for (const group of this.#busyGroups) {
      this.#startWaiting(group);
      if (group.idle) this.#busyGroups.delete(group);
    }
    this.#announcePositions();
    for (const state of this.#busyViewers) {
      state.perform(state.session.drain(state.moment()));
      if (!isBusy(state)) this.#busyViewers.delete(state);
    }
  }

  #announcePositions(): void {
    for (const group of this.#phases[this.#ticks++ % this.#phases.length] ?? []) group.announcePosition();
  }

  #flush(after: Position | undefined): void {
    const batch = { reports: this.#pending, deleted: this.#deleted, before: this.#position, after };
    this.#pending = [];
    this.#deleted = new Set();
    this.#position = after;
    const routes = this.#groups.route(batch);
    for (const group of this.#busyGroups) if (!routes.has(group)) routes.set(group, []);
    for (const [group, reports] of routes) {
      group.publish({ ...batch, reports });
      this.#track(group);
    }
  }

  #advanceReplays(): void {
    if (this.#busyGroups.size === 0) return;
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + REPLAY_SLICE_MS;
    for (const group of Array.from(this.#busyGroups)) {
      if (clock.monotonicMs() >= deadlineMs) return;
      group.advanceReplays(deadlineMs);
      // The group moves to the end, so that the next slice starts with the groups that this one missed.
      if (this.#busyGroups.delete(group)) this.#busyGroups.add(group);
    }
  }

  #startWaiting(group: ChannelGroup): void {
    group.startWaiting();
    this.#track(group);
  }

  /** Schedules the remaining work of a group. */
  #track(group: ChannelGroup): void {
    if (group.idle || group.size === 0) return;
    this.#busyGroups.add(group);
    if (!group.channel.settled) this.#matching.add(group.channel);
  }

  #onSettled(channel: LiveChannel): void {
    const group = this.#groups.get(groupKey(channel.filter.key, channel.lossless));
    if (group?.blocked !== true) return; // The next tick sends the matches.
    this.#flush(this.#options.position());
    this.#startWaiting(group);
  }

  #subscribe(state: ViewerState, frame: SubscribeFrame): void {
    this.#options.onSubscribe?.();
    this.#flush(this.#options.position());
    const { id, from, everyMs = 0 } = frame;
    const filter = compileFilter(frame);
    const resumable = frame.resumable === true || from !== undefined;
    const key = groupKey(filter.key, resumable);
    let group = this.#groups.get(key);
    if (group === undefined) {
      group = new ChannelGroup(key, new LiveChannel(filter, resumable), this.#context);
      this.#groups.add(group);
      if (resumable) this.#phases[this.#resumableGroups++ % this.#phases.length]?.add(group);
    }
    const subscriber = { link: state, id, everyMs };
    state.subscriptions.set(id, { subscriber, group });
    group.add(subscriber, from);
    this.#startWaiting(group);
  }

  #unsubscribe({ subscriptions }: ViewerState, id: string): void {
    const subscription = subscriptions.get(id);
    if (subscription === undefined) return;
    const { subscriber, group } = subscription;
    subscriptions.delete(id);
    group.remove(subscriber);
    if (group.size > 0) return;
    this.#groups.delete(group);
    this.#busyGroups.delete(group);
    for (const phase of this.#phases) phase.delete(group);
    this.#matching.remove(group.channel);
  }

  #perform(state: ViewerState, effects: readonly SessionEffect[], shared?: string | Buffer): void {
    const isForwarded = effects.length === 1 && effects[0]?.kind === 'forward';
    if (isForwarded && shared !== undefined) {
      this.#send(state.viewer, shared);
      if (isBusy(state)) this.#busyViewers.add(state);
      return;
    }
    this.#busyViewers.add(state);
    for (const effect of effects) {
      switch (effect.kind) {
        case 'send':
          this.#totals.framesEncoded++;
          this.#send(state.viewer, effect.text);
          break;
        case 'forward':
          if (shared !== undefined) this.#send(state.viewer, shared);
          break;
        case 'open':
          this.#subscribe(state, effect.frame);
          break;
        case 'drop':
          this.#unsubscribe(state, effect.id);
          break;
        case 'close':
          state.viewer.close(effect.code, effect.reason);
          break;
      }
    }
  }

  #send(viewer: Viewer, data: string | Buffer): void {
    this.#totals.framesSent++;
    viewer.send(data);
  }
}

function isBusy({ session, viewer }: ViewerState): boolean {
  return !session.idle || viewer.bufferedBytes >= CONFLATE_FROM_BYTES;
}

function groupKey(filterKey: string, resumable: boolean): string {
  return resumable ? `resumable ${filterKey}` : filterKey;
}
