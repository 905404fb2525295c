/**
 * The frames of the `/live` protocol. Each is one JSON object that starts with `v` and `type`.
 *
 * 1. A report's values are in the order of its schema's keys. Each schema is sent once per subscription,
 *    before or with the first report that uses it, and is then referenced by id.
 * 2. The first `snapshot` frame of a subscription resets all client state for it, including schema ids.
 * 3. A report is sent at most once per (subscription, host, timestamp). It is the host's newest report
 *    regardless of its timestamp (clocks can go back), unless it is marked `older`. `skipped` counts the
 *    reports that were dropped for a slow viewer.
 * 4. `forgotten` lists hosts that were deleted with all their reports. It applies before the `hosts` and
 *    `reports` of the same frame, which may recreate a host.
 * 5. The last frame of a snapshot has `complete`, or `limited` if the server's host limit omits some hosts.
 * 6. Timestamps are Unix seconds as reported. Fields that end in `Ms` are milliseconds on the server's clock.
 *
 * Tested by session.spec.ts, delivery.spec.ts and channel.spec.ts.
 */
import type { FaultCode } from '@ringwatch/kernel';
import { jsonText } from './json-text.ts';
import { LIVE_VERSION } from './limits.ts';

/** Selects hosts that match any of `ids` or `globs` (all hosts if both are absent) and all of `labels`. */
export interface HostFilter {
  readonly ids?: readonly string[];
  /** `*` matches any text, including the empty string. */
  readonly globs?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
}

/** Selects series that match any of the lists, or all series if the filter is absent or empty. */
export interface MetricFilter {
  /** Metric names. Each selects all series of that metric. */
  readonly names?: readonly string[];
  /** Globs over the whole series key: `cpu_*`, `*{device="sda"*`. */
  readonly globs?: readonly string[];
  /** Whole series keys. */
  readonly series?: readonly string[];
}

/** A position in the brokers' log: the last covered log index of each partition. */
export interface Position {
  readonly logId: string;
  readonly indexes: readonly number[];
}

/** An optional part of the protocol. A client uses it only if `welcome` lists it. */
export type LiveFeature = 'resume' | 'everyMs' | 'webtransport' | 'samples';

/**
 * Why a subscription starts again from a snapshot. Clients must accept other reasons as well.
 * - `position_expired`: the gateway no longer holds all reports after the position.
 * - `log_changed`: the position belongs to another log.
 * - `position_ahead`: the gateway did not reach the position in time.
 * - `source_reset`: the gateway itself had to reload from the brokers.
 */
export type ResetReason = 'position_expired' | 'log_changed' | 'position_ahead' | 'source_reset';

export interface SubscribeFrame {
  readonly type: 'subscribe';
  /** Chosen by the client; subscribing again with the same id replaces the subscription. */
  readonly id: string;
  readonly hosts?: HostFilter;
  readonly metrics?: MetricFilter;
  /** Requests positions. Needs the feature `resume`. */
  readonly resumable?: true;
  /** Resumes after this position, and implies `resumable`. Needs the feature `resume`. */
  readonly from?: Position;
  /** At most one update per period, with the latest report of each host. Needs the feature `everyMs`. */
  readonly everyMs?: number;
  /** Requests `samples` frames instead of reports, always with positions. Needs the feature `samples`. */
  readonly samples?: true;
}

/** The frames that a client may send. */
export type ClientFrame =
  | SubscribeFrame
  | { readonly type: 'unsubscribe'; readonly id: string }
  | { readonly type: 'ping'; readonly nonce?: number };

export interface WireSchema {
  readonly id: number;
  readonly keys: readonly string[];
}

/** Host metadata, sent when the host is new or its metadata has changed. */
export interface WireHost {
  readonly host: string;
  /** The reporting interval, or 0 if it is unknown. */
  readonly intervalMs: number;
  readonly labels: Readonly<Record<string, string>>;
  /**
   * The highest timestamp (Unix seconds) seen before the host's clock went back. Absent once reports pass it
   * again.
   */
  readonly clockWentBackFrom?: number;
}

export interface WireReport {
  readonly host: string;
  readonly timestamp: number;
  readonly schema: number;
  /** One value per key of the schema; null when absent. */
  readonly values: readonly (number | null)[];
  /** True if the report arrived out of order: the host already has a newer report. */
  readonly older?: true;
}

/** Samples of one imported series, in log order. */
export interface WireSeries {
  readonly host: string;
  /** The series key, with all labels. */
  readonly key: string;
  /** Unix milliseconds, as the sender stated them. */
  readonly timestampsMs: readonly number[];
  /** Strings stand for staleness markers and for the numbers that JSON lacks. */
  readonly values: readonly (number | 'NaN' | '+Inf' | '-Inf' | 'stale')[];
}

/** The only frame of a subscription to samples. Its fields apply in this order. */
export interface SamplesFrame {
  readonly type: 'samples';
  readonly id: string;
  readonly serverTimeMs: number;
  /** Samples between the previous position and this frame's position may be missing. */
  readonly reset?: ResetReason;
  /** The current causes of delayed samples, such as an unreachable partition. */
  readonly missing?: readonly string[];
  readonly forgotten?: readonly string[];
  readonly series: readonly WireSeries[];
  /** Absent until a broker has responded. It is valid only for subscriptions to samples. */
  readonly position?: Position;
}

/** The state of the gateway's connection to the brokers. */
export type SourceState = 'connecting' | 'live' | 'stale' | 'unavailable';

/** The status of the gateway's connection to the brokers, as shown to viewers. */
export interface SourceStatus {
  readonly state: SourceState;
  /** True when hosts may be missing. */
  readonly partial: boolean;
  /** Human-readable causes of missing data, such as an unreachable broker. */
  readonly missing: readonly string[];
  /** When the current state began. */
  readonly sinceMs: number;
  /** In state `live`, the number of partitions that deliver no updates. Absent if there is none. */
  readonly unreachablePartitions?: number;
  /** Present if the gateway's host limit omits some hosts. */
  readonly limited?: HostLimit;
}

/** The number of hosts that the server tracks, and the total number that have reported. */
export interface HostLimit {
  readonly hosts: number;
  readonly total: number;
}

/** The frames that a server may send. */
export type ServerFrame =
  | {
      readonly type: 'welcome';
      readonly serverTimeMs: number;
      /** How often hosts are expected to report. */
      readonly intervalMs: number;
      /** The backends in use, for display: `{ store: "redis", config: "embedded" }`. */
      readonly backends: Readonly<Record<string, string>>;
      readonly status: SourceStatus;
      /** The supported {@link LiveFeature}s. */
      readonly features: readonly string[];
    }
  | {
      readonly type: 'snapshot';
      readonly id: string;
      readonly serverTimeMs: number;
      readonly first: boolean;
      /** True in the last frame, unless that frame has `limited`. */
      readonly complete: boolean;
      /** Set in the last frame if the server's host limit omits some hosts. */
      readonly limited?: HostLimit;
      readonly forgotten?: readonly string[];
      readonly schemas: readonly WireSchema[];
      readonly hosts: readonly WireHost[];
      readonly reports: readonly WireReport[];
      /** Set in the last frame if the subscription is resumable. */
      readonly position?: Position;
    }
  | {
      readonly type: 'update';
      readonly id: string;
      readonly serverTimeMs: number;
      readonly forgotten?: readonly string[];
      readonly schemas?: readonly WireSchema[];
      readonly hosts?: readonly WireHost[];
      readonly reports: readonly WireReport[];
      /** Number of reports dropped because this viewer read too slowly or set `everyMs`. */
      readonly skipped?: number;
      /** Every matching report up to this position was sent or counted in `skipped`. */
      readonly position?: Position;
    }
  | SamplesFrame
  /** Accepts `from`. Schema ids restart, and the client keeps its hosts and reports. */
  | { readonly type: 'resumed'; readonly id: string }
  /** Announces a possible gap in a resumable subscription. A snapshot follows. */
  | { readonly type: 'reset'; readonly id: string; readonly reason: ResetReason }
  | { readonly type: 'settings'; readonly intervalMs: number }
  | { readonly type: 'status'; readonly status: SourceStatus }
  | { readonly type: 'pong'; readonly serverTimeMs: number; readonly nonce?: number }
  | {
      readonly type: 'error';
      readonly code: FaultCode;
      readonly reason: string;
      readonly detail: string;
      /** The id of the rejected subscription, if the error concerns one. */
      readonly id?: string;
      readonly retryAfterMs?: number;
    }
  | { readonly type: 'closing'; readonly reason: string; readonly retryAfterMs?: number };

/** An update without its subscription id, shared by all viewers of a channel. */
export type UpdateBody = Omit<Extract<ServerFrame, { type: 'update' }>, 'type' | 'id'>;

/** Encodes the tail of an update frame, which is the same for all viewers of a channel. */
export function encodeUpdateBody(body: UpdateBody): string {
  return jsonText(body).slice(1);
}

/** Encodes the start of an update frame for subscription `id`. Append {@link encodeUpdateBody} to it. */
export function updateHead(id: string): string {
  return `{"v":${LIVE_VERSION},"type":"update","id":${JSON.stringify(id)},`;
}

/** Encodes a frame. NaN and infinities become null, and -0 is preserved. */
export function encodeFrame(frame: ServerFrame | ClientFrame): string {
  return jsonText({ v: LIVE_VERSION, ...frame });
}
