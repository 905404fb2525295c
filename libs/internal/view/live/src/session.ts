/**
 * The server's state machine for one viewer's socket. It takes messages and buffer levels and returns
 * effects. It owns no socket and no clock.
 *
 * 1. A session has at most SUBSCRIPTIONS_MAX subscriptions. Frames above SUBSCRIBES_PER_SECOND or
 *    CLIENT_FRAMES_PER_SECOND are rejected, and a client that keeps exceeding the frame rate is closed with
 *    1008.
 * 2. Backpressure: from CONFLATE_FROM_BYTES of unsent data, updates are conflated. Once the socket drains,
 *    the viewer receives the newest report of each host, the deleted hosts and the number of skipped reports.
 * 3. At CLOSE_FROM_BYTES, or after DRAIN_TIMEOUT_MS above CONFLATE_FROM_BYTES, the socket is closed with
 *    1013.
 * 4. A rejected frame leaves the subscriptions unchanged.
 */
import { Fault, toFault, TokenBucket } from '@ringwatch/kernel';
import type { ChannelSnapshot, ChannelUpdate, LiveChannel } from './channel.ts';
import { Delivery } from './delivery.ts';
import { encodeFrame, type ClientFrame, type SubscribeFrame, type WireHost } from './frame.ts';
import {
  CLIENT_FRAMES_BURST,
  CLIENT_FRAMES_PER_SECOND,
  CLOSE_FROM_BYTES,
  CLOSE_POLICY,
  CLOSE_TRY_AGAIN,
  CONFLATE_FROM_BYTES,
  DRAIN_TIMEOUT_MS,
  SUBSCRIBES_BURST,
  SUBSCRIBES_PER_SECOND,
  SUBSCRIPTIONS_MAX,
} from './limits.ts';
import { parseClientFrame } from './parse-client-frame.ts';

/** An action for the owner of the socket to perform. */
export type SessionEffect =
  | { readonly kind: 'send'; readonly text: string }
  /** Send `updateHead(id)` followed by the shared body of the current update. */
  | { readonly kind: 'forward' }
  /** Find or create the channel for `frame`, then call {@link LiveSession.begin} or `wait`. */
  | { readonly kind: 'open'; readonly frame: SubscribeFrame }
  /** The subscription has ended. Release its channel if no other subscription uses it. */
  | { readonly kind: 'drop'; readonly id: string; readonly channel: LiveChannel }
  | { readonly kind: 'close'; readonly code: number; readonly reason: string };

/** The inputs of every call: the socket's unsent bytes, and the current monotonic and wall time. */
export interface SessionMoment {
  readonly bufferedBytes: number;
  readonly monotonicMs: number;
  readonly wallMs: number;
}

/** Authorizes a frame type. Returns the fault if the viewer may not send it, and undefined otherwise. */
export type FrameGuard = (type: ClientFrame['type']) => Fault | undefined;

/** The subscriptions to samples of a session. They share its ids and limits, and send their own frames. */
export interface SampleSubscriptions {
  readonly size: number;
  has(id: string): boolean;
  /** Starts or replaces a subscription. If it returns a fault, nothing has changed. */
  open(frame: SubscribeFrame): Fault | undefined;
  close(id: string): void;
}

const NO_SAMPLES: SampleSubscriptions = {
  size: 0,
  has: () => false,
  open: () =>
    new Fault('unimplemented', 'cannot subscribe to samples: this server streams only reports', {
      reason: 'samples_unsupported',
    }),
  close: () => undefined,
};

/** A viewer is closed after this many consecutive rate-limited frames. */
const RATE_STRIKES_MAX = 100;

const FORWARD: readonly SessionEffect[] = [{ kind: 'forward' }];

export class LiveSession {
  readonly #deliveries = new Map<string, Delivery>();
  #closed = false;
  #slowSinceMs: number | undefined;
  readonly #frames = new TokenBucket(CLIENT_FRAMES_PER_SECOND, 0, CLIENT_FRAMES_BURST);
  readonly #subscribes = new TokenBucket(SUBSCRIBES_PER_SECOND, 0, SUBSCRIBES_BURST);
  #strikes = 0;

  /** @param refusalOf authorizes frames. By default, the viewer may send any frame. */
  constructor(
    private readonly refusalOf: FrameGuard = () => undefined,
    private readonly samples: SampleSubscriptions = NO_SAMPLES,
  ) {}

  /** The channels that serve this session's subscriptions, by the subscription's id. */
  *channels(): Generator<[id: string, channel: LiveChannel]> {
    for (const { id, channel } of this.#deliveries.values()) yield [id, channel];
  }

  /** True if {@link drain} has nothing to send. */
  get idle(): boolean {
    for (const delivery of this.#deliveries.values()) if (!delivery.idle) return this.#closed;
    return true;
  }

  /** Handles a message from the client. */
  receive(text: string, at: SessionMoment): readonly SessionEffect[] {
    if (this.#closed) return [];
    if (!this.#frames.tryTake(1, at.monotonicMs)) return this.#rejectRateLimited();
    this.#strikes = 0;
    let frame: ClientFrame;
    try {
      frame = parseClientFrame(text);
    } catch (error) {
      return [errorEffect(toFault(error))];
    }
    const refusal = this.refusalOf(frame.type);
    if (refusal !== undefined) return [errorEffect(refusal, 'id' in frame ? frame.id : undefined)];
    switch (frame.type) {
      case 'ping':
        return [{ kind: 'send', text: encodeFrame({ ...frame, type: 'pong', serverTimeMs: at.wallMs }) }];
      case 'unsubscribe':
        this.samples.close(frame.id);
        return this.#drop(frame.id);
      case 'subscribe':
        return this.#subscribe(frame, at.monotonicMs);
    }
  }

  #subscribe(frame: SubscribeFrame, nowMs: number): readonly SessionEffect[] {
    const known = this.#deliveries.has(frame.id) || this.samples.has(frame.id);
    if (!known && this.#deliveries.size + this.samples.size >= SUBSCRIPTIONS_MAX)
      return [errorEffect(subscriptionLimitFault(), frame.id)];
    if (!this.#subscribes.tryTake(1, nowMs))
      return [errorEffect(subscribeRateFault(Math.ceil(this.#subscribes.waitMs(nowMs, 1))), frame.id)];
    if (frame.samples === true) {
      const refusal = this.samples.open(frame);
      return refusal === undefined ? this.#drop(frame.id) : [errorEffect(refusal, frame.id)];
    }
    this.samples.close(frame.id);
    return [...this.#drop(frame.id), { kind: 'open', frame }];
  }

  /** Registers subscription `id` on `channel` while its snapshot is not ready yet. */
  wait(id: string, channel: LiveChannel, everyMs = 0): void {
    this.#deliveries.set(id, new Delivery(id, channel, everyMs));
  }

  /** Starts the waiting subscription `id` without a snapshot. Each host is sent with its next report. */
  resume(id: string, hosts: readonly WireHost[], at: SessionMoment): readonly SessionEffect[] {
    if (this.#closed) return [];
    this.#deliveries.get(id)?.resume(hosts, at.monotonicMs);
    return [{ kind: 'send', text: encodeFrame({ type: 'resumed', id }) }];
  }

  /** Starts, or starts again, the subscription `id` to `channel` with a snapshot. */
  begin(
    id: string,
    channel: LiveChannel,
    snapshot: ChannelSnapshot,
    at: SessionMoment,
  ): readonly SessionEffect[] {
    if (this.#closed) return [];
    if (this.#deliveries.get(id)?.channel !== channel) this.wait(id, channel);
    this.#deliveries.get(id)?.begin(snapshot);
    return this.drain(at);
  }

  /** Replaces the host metadata that a resumed subscription gets with each host's next report. */
  refreshHosts(id: string, hosts: ChannelSnapshot['hosts']): void {
    this.#deliveries.get(id)?.refreshHosts(hosts);
  }

  /** Offers an update of `channel` to subscription `id`. */
  offer(
    id: string,
    channel: LiveChannel,
    update: ChannelUpdate,
    at: SessionMoment,
  ): readonly SessionEffect[] {
    const delivery = this.#deliveries.get(id);
    if (this.#closed || delivery?.channel !== channel) return [];
    if (delivery.direct && at.bufferedBytes < CONFLATE_FROM_BYTES) {
      const text = delivery.follow(update, at.wallMs);
      return text === undefined ? FORWARD : [{ kind: 'send', text }];
    }
    delivery.conflate(update);
    return this.drain(at);
  }

  /** Sends pending frames while the socket has capacity, and closes a stalled viewer (invariant 3). */
  drain(at: SessionMoment): readonly SessionEffect[] {
    if (this.#closed) return [];
    const stalled = this.#stalled(at);
    if (stalled !== undefined) return this.#close(CLOSE_TRY_AGAIN, stalled);
    const effects: SessionEffect[] = [];
    let bufferedBytes = at.bufferedBytes;
    for (const delivery of this.#deliveries.values()) {
      while (bufferedBytes < CONFLATE_FROM_BYTES) {
        const text = delivery.next(at.wallMs, at.monotonicMs);
        if (text === undefined) break;
        effects.push({ kind: 'send', text });
        bufferedBytes += text.length;
      }
    }
    return effects;
  }

  #stalled(at: SessionMoment): string | undefined {
    if (at.bufferedBytes >= CLOSE_FROM_BYTES) return 'too much unsent data';
    if (at.bufferedBytes < CONFLATE_FROM_BYTES) {
      this.#slowSinceMs = undefined;
      return undefined;
    }
    this.#slowSinceMs ??= at.monotonicMs;
    return at.monotonicMs - this.#slowSinceMs >= DRAIN_TIMEOUT_MS ? 'read too slowly' : undefined;
  }

  #drop(id: string): readonly SessionEffect[] {
    const delivery = this.#deliveries.get(id);
    if (delivery === undefined) return [];
    this.#deliveries.delete(id);
    return [{ kind: 'drop', id, channel: delivery.channel }];
  }

  #rejectRateLimited(): readonly SessionEffect[] {
    if (++this.#strikes > RATE_STRIKES_MAX) return this.#close(CLOSE_POLICY, 'too many frames');
    const detail = `rate limit exceeded: at most ${CLIENT_FRAMES_PER_SECOND} frames per second; retry in 1 s`;
    const options = { reason: 'too_many_frames', retryAfterMs: 1_000 };
    return [errorEffect(new Fault('resource_exhausted', detail, options))];
  }

  #close(code: number, reason: string): readonly SessionEffect[] {
    this.#closed = true;
    const closing = encodeFrame({ type: 'closing', reason, retryAfterMs: 1_000 });
    return [
      { kind: 'send', text: closing },
      { kind: 'close', code, reason },
    ];
  }
}

function subscriptionLimitFault(): Fault {
  return new Fault(
    'resource_exhausted',
    `limit of ${SUBSCRIPTIONS_MAX} subscriptions reached; unsubscribe first`,
    {
      reason: 'too_many_subscriptions',
    },
  );
}

function subscribeRateFault(retryAfterMs: number): Fault {
  const detail = `rate limit exceeded: at most ${SUBSCRIBES_PER_SECOND} subscribe per second; retry later`;
  return new Fault('resource_exhausted', detail, { reason: 'too_many_subscribes', retryAfterMs });
}

export function errorEffect(fault: Fault, id?: string): SessionEffect {
  const { code, reason, detail, retryAfterMs } = fault;
  const text = encodeFrame({
    type: 'error',
    code,
    reason,
    detail,
    ...(id !== undefined && { id }),
    ...(retryAfterMs !== undefined && { retryAfterMs }),
  });
  return { kind: 'send', text };
}
