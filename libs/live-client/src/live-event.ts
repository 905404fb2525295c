import type { DecodedReport, HostLimit, WireHost } from '@ringwatch/live';

/** A report: `values[i]` belongs to `keys[i]`, and `null` means absent. */
export interface ReceivedReport extends DecodedReport {
  /** The arrival time on the client's wall clock. In a snapshot, the report's age is subtracted. */
  readonly seenAtMs: number;
  /** True if the report arrived out of order: a newer report of the host was already delivered. */
  readonly older: boolean;
  /** True if an earlier event already delivered this report. Only a snapshot repeats reports. */
  readonly repeated: boolean;
}

/** An event of a subscription. `hosts` holds the metadata of new and changed hosts. */
export type LiveEvent =
  /** One part of the latest report of each host. The `first` part replaces all previous state. */
  | {
      readonly type: 'snapshot';
      readonly first: boolean;
      readonly last: boolean;
      /** Set in the last part if the gateway's host limit omits some hosts. */
      readonly limited: HostLimit | undefined;
      readonly hosts: readonly WireHost[];
      readonly reports: readonly ReceivedReport[];
    }
  /** New reports. None of them was delivered before. */
  | {
      readonly type: 'reports';
      readonly hosts: readonly WireHost[];
      readonly reports: readonly ReceivedReport[];
    }
  /** These hosts were deleted with all their reports. */
  | { readonly type: 'deleted'; readonly hosts: readonly string[] }
  /** The gateway sent only the latest report of each host, and skipped `skipped` others. */
  | { readonly type: 'gap'; readonly skipped: number; readonly reason: 'slow_reader' | 'every_ms' }
  /**
   * An unknown number of reports may be missing, and a snapshot follows. `reason` is a `ResetReason` of the
   * gateway, `no_position` if the subscription could not resume, or `filters_changed`.
   */
  | { readonly type: 'reset'; readonly reason: string };

/** A sample of an imported series. */
export interface ReceivedSample {
  readonly host: string;
  /** The series key, with all labels. */
  readonly key: string;
  readonly timestampMs: number;
  /** NaN and the infinities are ordinary values. */
  readonly value: number;
  /** True for a staleness marker, which ends the series. Its value is NaN. */
  readonly stale: boolean;
}

/** An event of a subscription to samples. */
export type SampleEvent =
  /** The subscription has its first position. Query the history now, if earlier samples are needed. */
  | { readonly type: 'started' }
  /** New samples. The samples of a series are in log order. */
  | { readonly type: 'samples'; readonly samples: readonly ReceivedSample[] }
  /** These hosts were deleted with all their samples. */
  | { readonly type: 'deleted'; readonly hosts: readonly string[] }
  /** The causes of delayed samples have changed. An empty list ends the delay. */
  | { readonly type: 'status'; readonly missing: readonly string[] }
  /** Earlier samples may be missing. `reason` is a `ResetReason` of the gateway. */
  | { readonly type: 'reset'; readonly reason: string };
