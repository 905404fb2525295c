/** The kinds of receivers, and the interface of their queues. */
import type { Clock, Logger, Random } from '@ringwatch/kernel';
import type { AlertNotice } from '../rule.ts';
import type { LabelFilter } from '../silences/label-filter.ts';
import type { SilenceIndex } from '../silences/silence-index.ts';
import type { GroupMessage } from './group-message.ts';

export type Receiver = ApiReceiver | MessageReceiver;

interface NamedReceiver {
  /** Names the receiver in logs and metrics. */
  readonly name: string;
  /** Where the receiver delivers, without any secret. Processes compare it. Default: the name. */
  readonly destination?: string;
  /** If absent, the receiver gets all alerts. */
  readonly filter?: LabelFilter | undefined;
}

/** A program, which gets each change at once. */
export interface ApiReceiver extends NamedReceiver {
  readonly kind: 'alertmanager' | 'webhook' | 'heartbeat';
  /** The URL that is posted to, or a function that reads it. It may contain secrets. */
  readonly url: string | (() => Promise<string>);
}

/** People, who get one message for all alerts of a name. */
export interface MessageReceiver extends NamedReceiver {
  readonly kind: 'message';
  /** The time from a change to its message, in which further changes join it. */
  readonly groupWaitMs: number;
  /** The minimum time between two messages of a group. */
  readonly groupIntervalMs: number;
  readonly repeatIntervalMs: number;
  /**
   * Rejects if nobody got the message, or when the signal aborts. Resolves with a problem if only some
   * recipients got it. Neither text may contain a secret.
   */
  readonly send: (message: GroupMessage, signal: AbortSignal) => Promise<string | undefined>;
}

export interface DeliveryOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Posts JSON, and resolves with the HTTP status. It must reject when the signal aborts. */
  readonly post: (url: string, body: string, signal: AbortSignal) => Promise<number>;
  /** The dashboard's URL, for the links in notifications. */
  readonly externalUrl?: string | undefined;
  readonly silences?: Pick<SilenceIndex, 'findWithheld'>;
  /** Default: {@link QUEUED_MAX}. */
  readonly queuedMax?: number;
}

export interface DeliveryStats {
  /** Alerts that the receiver accepted. */
  readonly sent: number;
  /** Failed requests. */
  readonly errors: number;
  /** Alerts that overflowed the queue, expired in it or were rejected. A later repetition replaces them. */
  readonly dropped: number;
  readonly queued: number;
  /** Why the last request failed; undefined after a success. */
  readonly problem: string | undefined;
}

export interface ReceiverQueue {
  readonly stats: DeliveryStats;
  add(alerts: readonly AlertNotice[]): void;
  /** Drops the undelivered alerts, and cancels the request in flight. */
  clear(): void;
  /** Sends an alert at once and without a retry. @returns the problem, if any. */
  test(alert: AlertNotice, signal: AbortSignal): Promise<string | undefined>;
}

export const QUEUED_MAX = 50_000;
/** A resolution that could not be delivered for this long is dropped. */
export const RESOLUTION_AGE_MS_MAX = 4 * 3_600_000;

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
    return new Error(end.signal.aborted ? `no response within ${timeoutMs} ms` : (error as Error).message);
  } finally {
    cancel();
    signal.removeEventListener('abort', abort);
  }
}
