import type { WireHost } from '@ringwatch/live';
import type { ReceivedReport } from '@ringwatch/live-client';

/** A report with its arrival time on the page's clock, because host clocks may be wrong. */
export type SeenReport = Omit<ReceivedReport, 'repeated'>;

/** Receives the data of a subscription. */
export interface SubscriptionSink {
  /** A snapshot starts and replaces all previous state. */
  reset(): void;
  /** Delivers new or changed host metadata, and reports. */
  receive(hosts: readonly WireHost[], reports: readonly SeenReport[]): void;
  /** These hosts were deleted, with all their reports. */
  forget(hostIds: readonly string[]): void;
  /** Reports were skipped while the tab was hidden. A sink that keeps a history must query it again. */
  refill?(): void;
}
