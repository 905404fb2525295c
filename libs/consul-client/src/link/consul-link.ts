/**
 * Requests to Consul by npm `consul`, whose request layer needs care in the first three points:
 *
 * 1. Every request has a timeout: without one, a server that dies inside an answer leaves the promise pending
 *    for ever.
 * 2. The package knows no AbortSignal; its own way to cancel is an event on the request's context.
 * 3. Sockets are bounded, and blocking queries have agents of their own, so that they cannot starve requests.
 *    With more of them than sockets they take turns, and wait for less.
 * 4. Of several addresses the one that answered last is asked, and the next one when it fails: a silent one
 *    takes its share of the time. While Consul has no leader, or is too busy, a request is tried again until
 *    that is over.
 * 5. A write is sent again only when the first one did nothing for certain.
 * 6. An answer without X-Consul-Index is not from Consul, and one without a known leader may be empty
 *    although there is something: neither is taken for an answer.
 *
 * Tested by consul-link.spec.ts and consul-kv.spec.ts.
 */
import { EventEmitter } from 'node:events';
import {
  backoffMs,
  checkIntegers,
  Fault,
  sleep,
  Slots,
  TIMER_MAX_MS,
  type Clock,
  type Random,
} from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import type { ConsulOptions } from './consul-options.ts';
import { consulFault, willPass, isUndone, NO_LEADER } from './consul-fault.ts';
import { openConsul, type ConsulAnswer, type ConsulHeaders, type NpmConsul } from './npm-consul.ts';
import { TokenFile } from './token-file.ts';

/** Reason of faults after {@link ConsulLink.close}. */
export const CLOSED = 'consul_closed';
const TIMEOUT_MS = 2_000;
const REQUEST_SOCKETS_MAX = 16;
const BLOCKING_SOCKETS_MAX = 48;
/** How long a query waits for news while others wait for a socket. */
const CROWDED_WAIT_MS = 1_000;
/** Consul adds up to a sixteenth to a wait, so that waiters do not all return at once. */
const WAIT_JITTER = 1 / 16;
/** With less of its time left a request is not sent again: it would end by that, and say less. */
const LAST_PART = 0.1;
const BACKOFF_BASE_MS = 50;
const BACKOFF_MAX_MS = 500;

/** What belongs to every request: its context, timeout and token, and what it waits for. */
export interface CommonOptions {
  readonly ctx: EventEmitter;
  readonly timeout: number;
  readonly token?: string;
  readonly index?: number | string;
  readonly wait?: string;
}

/** Sends a request; `common` belongs into its options. */
export type Send = (client: NpmConsul, common: CommonOptions) => Promise<ConsulAnswer>;

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  /** Consul holds the answer back until there is news after this index, and at most for `waitMs`. */
  readonly index?: number | string | undefined;
  readonly waitMs?: number | undefined;
  /** It is for this address alone, by its place among those of the URL. */
  readonly at?: number | undefined;
}

interface Call extends CallOptions {
  /** It may be sent again whatever became of it. */
  readonly isRead: boolean;
}

interface Address {
  readonly requests: NpmConsul;
  readonly blocking: NpmConsul;
}

/** What npm `consul` takes as the context: emits 'cancel', and asks for the response beside the body. */
class RequestContext extends EventEmitter {
  readonly includeResponse = true;
}

export class ConsulLink {
  /** The addresses, in the order of the URL. */
  readonly urls: readonly string[];
  readonly #options: ConsulOptions & Required<Pick<ConsulOptions, 'timeoutMs' | 'clock' | 'random'>>;
  readonly #addresses: readonly Address[];
  readonly #tokenFile: TokenFile | undefined;
  readonly #waits = new Slots(BLOCKING_SOCKETS_MAX);
  /** The address that answered last. */
  #current = 0;
  readonly #running = new Set<RequestContext>();
  #isClosed = false;

  /** @throws {Fault} `invalid_argument` when a URL is none, or the timeout no time. */
  constructor(options: ConsulOptions) {
    const { url, timeoutMs = TIMEOUT_MS, clock = systemClock, random = systemRandom, tls } = options;
    checkIntegers({ timeoutMs }, { timeoutMs: { min: 1, max: TIMER_MAX_MS } });
    this.#options = { ...options, timeoutMs, clock, random };
    if (typeof url !== 'string')
      throw new Fault('invalid_argument', 'the URL of Consul is missing', { reason: 'consul_url_invalid' });
    this.urls = url.split(',').map((one) => one.replace(/\/+$/, ''));
    this.#addresses = this.urls.map((one) => ({
      requests: openConsul(one, REQUEST_SOCKETS_MAX, tls),
      blocking: openConsul(one, BLOCKING_SOCKETS_MAX, tls),
    }));
    this.#tokenFile = options.tokenFile === undefined ? undefined : new TokenFile(options.tokenFile, clock);
  }

  get clock(): Clock {
    return this.#options.clock;
  }

  get random(): Random {
    return this.#options.random;
  }

  /** Reads; `index` is what a next, blocking read waits by. @throws {Fault} see `consulFault`. */
  async read(
    send: Send,
    options: CallOptions = {},
  ): Promise<{ readonly body: unknown; readonly index: number; readonly headers: ConsulHeaders }> {
    let index = 0;
    const checked: Send = async (client, common) => {
      const answer = await send(client, common);
      index = indexOf(answer[0].headers);
      return answer;
    };
    const [{ headers }, body] = await this.#ask(checked, options);
    return { body, index, headers };
  }

  /** Reads what an agent knows itself: such an answer has no index. @throws {Fault} as {@link read}. */
  async ask(
    send: Send,
    options: CallOptions = {},
  ): Promise<{ readonly body: unknown; readonly headers: ConsulHeaders }> {
    const [{ headers }, body] = await this.#ask(send, options);
    return { body, headers };
  }

  /** Writes. @throws {Fault} as {@link read}; after `unavailable` it may have been done all the same. */
  async write(send: Send, options: Pick<CallOptions, 'signal' | 'at'> = {}): Promise<unknown> {
    const [, body] = await this.#call(send, { ...options, isRead: false });
    return body;
  }

  /** Ends all connections; requests fail as `unavailable`, reason {@link CLOSED}. */
  close(): void {
    this.#isClosed = true;
    for (const ctx of this.#running) ctx.emit('cancel');
    for (const { requests, blocking } of this.#addresses) {
      requests.destroy();
      blocking.destroy();
    }
  }

  async #ask(send: Send, options: CallOptions): Promise<ConsulAnswer> {
    const { index, waitMs = 0 } = options;
    if (index === undefined || waitMs === 0)
      return this.#call(send, { ...options, index: undefined, waitMs: 0, isRead: true });
    return this.#inTurn(waitMs, options.signal, () => {
      const longest = this.#waits.waiting > 0 ? CROWDED_WAIT_MS : Infinity;
      return this.#call(send, { ...options, waitMs: Math.min(waitMs, longest), isRead: true });
    });
  }

  /** @throws {Fault} `unavailable` when it has no turn within its own time. */
  async #inTurn<T>(waitMs: number, signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
    const late = new AbortController();
    const limitMs = waitMs + this.#options.timeoutMs;
    const cancel = this.clock.after(limitMs, () => late.abort());
    const begun = (): Promise<T> => {
      cancel();
      return work();
    };
    try {
      const signals = [late.signal, ...(signal ? [signal] : [])];
      return await this.#waits.run(begun, AbortSignal.any(signals));
    } catch (error) {
      if (!late.signal.aborted) throw error;
      const detail = `${BLOCKING_SOCKETS_MAX} other queries wait for Consul`;
      throw new Fault('unavailable', detail, { reason: 'consul_crowded' });
    } finally {
      cancel();
    }
  }

  async #call(send: Send, call: Call): Promise<ConsulAnswer> {
    const { signal, waitMs = 0, isRead } = call;
    const { timeoutMs: longestMs, clock, random } = this.#options;
    const count = call.at === undefined ? this.#addresses.length : 1;
    const wholeMs = waitMs * (1 + WAIT_JITTER) + longestMs;
    const untilMs = clock.monotonicMs() + wholeMs;
    let leftMs = wholeMs;
    for (let failures = 1; ; failures++) {
      const at = call.at ?? this.#current;
      // A write that timed out is not sent again, and a wait is as long at the next address.
      const share = isRead && waitMs === 0 ? count - ((failures - 1) % count) : 1;
      const timeoutMs = waitMs === 0 ? leftMs / share : wholeMs;
      let fault: Fault;
      try {
        return await this.#attempt(this.#addresses[at] as Address, send, call, timeoutMs);
      } catch (error) {
        fault = this.#isClosed ? closedFault() : consulFault(error);
      }
      if ((fault.code !== 'unavailable' && !willPass(fault)) || this.#isClosed) throw fault;
      // Another request may have gone on already.
      if (this.#current === at) this.#current = (at + 1) % this.#addresses.length;
      const isRoundOver = failures % count === 0;
      if (!isRead && !isUndone(fault)) throw fault;
      if (isRoundOver) {
        if (!willPass(fault)) throw fault;
        const pauseMs = backoffMs(random, failures / count, BACKOFF_BASE_MS, BACKOFF_MAX_MS);
        await sleep(clock, pauseMs, signal);
      }
      leftMs = untilMs - clock.monotonicMs();
      if (leftMs < LAST_PART * longestMs) throw fault;
    }
  }

  async #attempt(
    { requests, blocking }: Address,
    send: Send,
    { signal, index, waitMs = 0 }: Call,
    timeoutMs: number,
  ): Promise<ConsulAnswer> {
    const token = this.#tokenFile === undefined ? this.#options.token : await this.#tokenFile.read();
    if (signal?.aborted) throw new Fault('cancelled', 'the request was cancelled');
    if (this.#isClosed) throw closedFault();
    const ctx = new RequestContext();
    const cancel = (): void => void ctx.emit('cancel');
    this.#running.add(ctx);
    signal?.addEventListener('abort', cancel, { once: true });
    const common = {
      ctx,
      timeout: Math.ceil(timeoutMs),
      ...(token !== undefined && { token }),
      ...(index !== undefined && { index, wait: `${Math.ceil(waitMs)}ms` }),
    };
    try {
      return await send(waitMs === 0 ? requests : blocking, common);
    } finally {
      this.#running.delete(ctx);
      signal?.removeEventListener('abort', cancel);
    }
  }
}

/** What a client is made of: options for a link of its own, or a link that several share. */
export type LinkOptions = ConsulOptions | ConsulLink;

/** The link, and how its user ends: one that is shared stays open. */
export function linkOf(options: LinkOptions): readonly [link: ConsulLink, close: () => void] {
  if (options instanceof ConsulLink) return [options, () => undefined];
  const link = new ConsulLink(options);
  return [link, () => link.close()];
}

/** Of what comes after {@link ConsulLink.close}. */
export function closedFault(): Fault {
  return new Fault('unavailable', 'the client of Consul was closed', { reason: CLOSED });
}

function indexOf(headers: ConsulHeaders): number {
  const index = Number(headers['x-consul-index']);
  if (!Number.isSafeInteger(index) || index < 0) {
    throw new Fault('unavailable', 'the answer carries no Consul index', {
      reason: 'consul_unexpected_answer',
    });
  }
  // The streaming backend (Consul 1.10 and later) does not track the leader and always reports false.
  const isStreaming = headers['x-consul-query-backend'] === 'streaming';
  if (headers['x-consul-knownleader'] === 'false' && !isStreaming)
    throw new Fault('unavailable', 'the answer comes from a server without a leader', { reason: NO_LEADER });
  return index;
}
