import type { AppliedSeries } from '@ringwatch/contracts';
import type { Fault } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';

/** The resume position in a partition: the index after the last event, and the log that it belongs to. */
export interface Cursor {
  readonly partition: number;
  readonly logId: string;
  readonly fromIndex: number;
}

export type SubscriptionEvent =
  | {
      readonly kind: 'reset';
      readonly partition: number;
      /** The number of partitions. Each starts with a reset. */
      readonly partitions: number;
      readonly logId: string;
      readonly index: number;
      readonly reports: readonly Report[];
      /** False while more of the snapshot follows. */
      readonly complete: boolean;
      /** The `host:port` of the broker's HTTP ingest API; undefined if the broker does not report it. */
      readonly httpAddress: string | undefined;
    }
  /** One index may arrive in several parts. After a lost connection, its earlier parts are repeated. */
  | {
      readonly kind: 'applied';
      readonly partition: number;
      readonly index: number;
      readonly reports: readonly Report[];
      /** Replaces `reports` in a subscription with {@link SubscribeOptions.samples}. */
      readonly series?: readonly AppliedSeries[];
      /** Set if more parts of this index follow. */
      readonly partial?: true;
    }
  /** A heartbeat. With `reached`, a partition has advanced over log entries that cause no event. */
  | {
      readonly kind: 'idle';
      readonly reached?: { readonly partition: number; readonly index: number };
      /** A partition without a reachable, current replica. Its next event or `reached` ends that state. */
      readonly unreachable?: number;
    }
  /** These hosts were deleted, with all their reports before this index. */
  | {
      readonly kind: 'forgotten';
      readonly partition: number;
      readonly index: number;
      readonly hostIds: readonly string[];
    }
  /** The connection was lost. Events resume after reconnection. */
  | { readonly kind: 'disconnected'; readonly broker: string; readonly fault: Fault };
