/** The kinds of receivers, and their requests. */
import type { Clock } from '@ringwatch/kernel';
import type { AlertLabels } from '../rule.ts';
import type { LabelFilter } from '../silences/label-filter.ts';
import type { GroupMessage } from './group-message.ts';

export type Receiver = ApiReceiver | MessageReceiver;

interface NamedReceiver {
  /** Names the receiver in logs and metrics. */
  readonly name: string;
  /**
   * Where the receiver delivers, without any secret. Processes compare it, and a receiver with another
   * destination gets the firing alerts again. Default: the name.
   */
  readonly destination?: string;
  /** If absent, the receiver gets all alerts. */
  readonly filter?: LabelFilter | undefined;
  /** Default: true. */
  readonly sendsResolved?: boolean;
  /** A risk in the receiver's settings, which a test points out. */
  readonly hint?: string | undefined;
}

/** A program, which gets each change at once. */
export interface ApiReceiver extends NamedReceiver {
  readonly kind: 'alertmanager' | 'webhook' | 'heartbeat';
  /** Posts JSON. Rejects unless the receiver accepts it, and when the signal aborts. */
  readonly post: (body: string, signal: AbortSignal) => Promise<void>;
  readonly timeoutMs?: number;
  /** An Alertmanager's URL, without secrets. */
  readonly listedUrl?: string;
  /** An Alertmanager's web page, if its URL is not secret. */
  readonly pageUrl?: string | undefined;
  /** Returns undefined for an alert that the receiver must not get. */
  readonly relabel?: ((labels: AlertLabels) => AlertLabels | undefined) | undefined;
}

/** People, who get one message for all alerts of a group. */
export interface MessageReceiver extends NamedReceiver {
  readonly kind: 'message';
  /** The labels whose values the alerts of a group share. */
  readonly groupBy: readonly string[] | 'all';
  /** The limit on separate groups per alert name and period (incident-limit.ts). Default: none. */
  readonly groupsMax?: number | undefined;
  /** The time from a change to its message, in which further changes join it. */
  readonly groupWaitMs: number;
  /** The minimum time between two messages of a group. */
  readonly groupIntervalMs: number;
  readonly repeatIntervalMs: number;
  /** Rejects if nobody got the message, or when the signal aborts. No error may contain a secret. */
  readonly send: (message: GroupMessage, signal: AbortSignal) => Promise<SendResult>;
}

export interface SendResult {
  /** Why only some recipients got the message, or why it is not in the configured form. */
  readonly problem?: string | undefined;
  /** Sends the message to the recipients that have deferred it. */
  readonly retry?: ((signal: AbortSignal) => Promise<SendResult>) | undefined;
}

/** The receiver has certainly not accepted a request. After any other error, it may have. */
export class Refusal extends Error {
  /** Whether a retry of the same request would get the same response. */
  readonly isPermanent: boolean;
  /** The receiver accepts no request during this time. */
  readonly retryAfterMs: number;

  constructor(message: string, { isPermanent = false, retryAfterMs = 0 } = {}) {
    super(message);
    this.isPermanent = isPermanent;
    this.retryAfterMs = retryAfterMs;
  }
}

/** Runs a request with a timeout. @returns its result, or its error. */
export async function attempt<T>(
  request: (signal: AbortSignal) => Promise<T>,
  {
    clock,
    timeoutMs,
    signal,
  }: { readonly clock: Clock; readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<T | Error> {
  const end = new AbortController();
  const abort = (): void => end.abort();
  const cancel = clock.after(timeoutMs, abort);
  signal.addEventListener('abort', abort);
  try {
    return await request(end.signal);
  } catch (error) {
    return end.signal.aborted ? new Error(`no response within ${timeoutMs} ms`) : (error as Error);
  } finally {
    cancel();
    signal.removeEventListener('abort', abort);
  }
}
