/** The interface of a receiver's queue, and the parts that all queues share. */
import { xxh32 } from '@ringwatch/hash-ring';
import type { Clock, Logger, Random } from '@ringwatch/kernel';
import type { AlertNotice } from '../rule.ts';
import type { LabelFilter } from '../silences/label-filter.ts';
import type { DeliveryLedger } from './delivery-ledger.ts';
import type { Receiver } from './receiver.ts';

/** An alert with the external labels. */
export interface OutgoingAlert extends AlertNotice {
  readonly fingerprint: string;
}

export interface QueueContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The dashboard's URL without a final slash, or an empty string. */
  readonly externalUrl: string;
  readonly queuedMax: number;
  /** The ledger of the current term. */
  readonly ledger: () => DeliveryLedger;
  /**
   * Returns the silenced and the inhibited alerts.
   * @param hasEnded whether the receiver knows that the earlier periods of an alert have ended.
   */
  readonly findWithheld: <A extends AlertNotice>(
    alerts: readonly A[],
    hasEnded: (alert: A) => boolean,
    filter: LabelFilter | undefined,
  ) => Promise<ReadonlySet<AlertNotice>>;
}

export interface DeliveryCounts {
  /** Alerts that the receiver accepted. */
  readonly sent: number;
  /** Failed requests. */
  readonly errors: number;
  /** Alerts that overflowed the queue, expired in it or were rejected. A later repetition replaces them. */
  readonly dropped: number;
  readonly queued: number;
}

export interface DeliveryStats extends DeliveryCounts {
  readonly name: string;
  /** Why the last request failed; undefined after a success. */
  readonly problem: string | undefined;
}

export interface ReceiverQueue {
  /** A reload replaces it with a receiver of the same {@link identifyReceiver identity}. */
  receiver: Receiver;
  readonly stats: DeliveryStats;
  add(alerts: readonly OutgoingAlert[]): void;
  /** Drops the undelivered alerts, and cancels the request in flight. */
  clear(): void;
  /** Sends an alert at once and without a retry. @returns the problem, if any. */
  test(alert: OutgoingAlert, signal: AbortSignal): Promise<string | undefined>;
}

export const QUEUED_MAX = 50_000;
/** A resolution that could not be delivered for this long is dropped. */
export const RESOLUTION_AGE_MS_MAX = 4 * 3_600_000;

export function identifyReceiver({ kind, name, destination = name }: Receiver): string {
  return JSON.stringify([kind, name, destination]);
}

/** An alert's key in the ledger is this prefix and its fingerprint. */
export function keyPrefixOf(receiver: Receiver): string {
  return `${xxh32(identifyReceiver(receiver)).toString(36)}:`;
}
