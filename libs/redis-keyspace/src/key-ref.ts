/** The meaning of a key, independent of its spelling. Times are Unix seconds, and names are not encoded. */
export type KeyRef =
  /** Hash `data`, `codec`: one report. */
  | { readonly kind: 'report'; readonly hostId: string; readonly timestamp: number }
  /** Sorted set, score = timestamp, member = key of the report. */
  | { readonly kind: 'report-index'; readonly hostId: string }
  /** Hash {@link HOST_FIELDS}: host metadata. */
  | { readonly kind: 'host'; readonly hostId: string }
  /** Sorted set, score = last_seen, member = host id as it is (not encoded): all hosts. */
  | { readonly kind: 'hosts' }
  /** String: the chunks of one host in one window. */
  | { readonly kind: 'chunk'; readonly hostId: string; readonly windowStart: number }
  /** String: the series keys of a schema. */
  | { readonly kind: 'schema'; readonly hash: string }
  /** Hash {@link PAGE_FIELDS}: the pages of one host in one window. */
  | { readonly kind: 'pages'; readonly hostId: string; readonly windowStart: number }
  /** Hash {@link PAGE_FIELDS}: the series keys of some of a host's pages. */
  | { readonly kind: 'page-schema'; readonly hostId: string; readonly hash: string }
  /** Sorted set, member = host id (not encoded), score = about when its last pages expire. */
  | { readonly kind: 'page-hosts' }
  /** Hash {@link PAGE_FIELDS}: the rollup pages of one host's imported series on one UTC day. */
  | { readonly kind: 'rollup-pages'; readonly hostId: string; readonly windowStart: number }
  /** Hash {@link PAGE_FIELDS}: the series keys of some of a host's rollup pages. */
  | { readonly kind: 'rollup-schema'; readonly hostId: string; readonly hash: string }
  /** Sorted set, member and score = start of a day on which the host has rollup pages. */
  | { readonly kind: 'rollup-days'; readonly hostId: string }
  /** Hash, field = start of the UTC day, value = packed chunk of hourly rollups. */
  | { readonly kind: 'rollup'; readonly hostId: string }
  /**
   * String: one part of a partition's summary for one window. Part 0 is the directory. Part `1h` is a marker
   * that the hourly rollups cover all windows of the hour that starts at `windowStart`.
   */
  | {
      readonly kind: 'summary';
      readonly partition: number;
      readonly windowStart: number;
      readonly part: SummaryPart;
    }
  /**
   * Hash, field = log id, value = log index up to which the partition's reports are stored. For `beacon`, see
   * {@link BEACONS}.
   */
  | { readonly kind: 'watermark'; readonly partition: number; readonly beacon?: number }
  /**
   * String: a random value that is created if missing. A changed value reveals that the database was wiped.
   */
  | { readonly kind: 'canary'; readonly beacon?: number }
  /** String, JSON: the cluster that owns the database, and its brokers. */
  | { readonly kind: 'owner' }
  /** Hash: the objects of one folder of a bucket. */
  | { readonly kind: 'block-folder'; readonly folder: string }
  /** String: one piece of an object of a bucket. */
  | { readonly kind: 'block-piece'; readonly folder: string; readonly upload: string; readonly piece: number }
  /** Hash, field = encoded document key, value = canonical JSON. */
  | { readonly kind: 'config'; readonly family: string }
  /** Hash, field = encoded document key, value = `epoch-index`; deleted documents keep theirs. */
  | { readonly kind: 'config-versions'; readonly family: string }
  /** Hash, field = encoded document key, value = time of deletion in Unix milliseconds. */
  | { readonly kind: 'config-tombstones'; readonly family: string }
  /** Stream of the last {@link CONFIG_STREAM_LENGTH_MAX} applied changes. */
  | { readonly kind: 'config-stream'; readonly family: string };

export type SummaryPart = number | '1h';

export type KeyKind = KeyRef['kind'];

/**
 * In Redis Cluster, each server needs its own canary and watermarks. These keys therefore exist in this many
 * copies (beacons), which are spread evenly over the slots and migrate with them.
 */
export const BEACONS = 64;

/** Fields of a report's hash. */
export const REPORT_FIELDS = { data: 'data', codec: 'codec' } as const;

/**
 * A window of pages has the field `directory`, and the fields 0, 1, … for its pages. A page schema has the
 * fields `keys` and `uses`, the number of windows that use it.
 */
export const PAGE_FIELDS = { directory: 'directory', keys: 'keys', uses: 'uses' } as const;

/** Fields of a host's hash. `latest*`, `labels` and `schema` describe the newest report. */
export const HOST_FIELDS = {
  lastSeen: 'last_seen',
  firstSeen: 'first_seen',
  labels: 'labels',
  schema: 'schema',
  latest: 'latest',
  latestCodec: 'latest_codec',
  /** The longest retention of any stored report (milliseconds), and the time until which it applies. */
  retentionMs: 'retention_ms',
  retentionUntil: 'retention_until',
  /** The log that the indexes in `deleted` and `written` refer to. */
  log: 'log',
  /** Log index of the host's last deletion. Writes from earlier indexes are rejected. */
  deleted: 'deleted',
  /** Log index of the newest write. Deletions from earlier indexes are ignored. */
  written: 'written',
  /** Present while a deletion is in progress. */
  deleting: 'deleting',
  /** `log`, `deleted` and `written` for the packed tier, which is written independently. */
  packedLog: 'packed_log',
  packedDeleted: 'packed_deleted',
  packedWritten: 'packed_written',
  /** Starts of the first and last window of packed history, in Unix seconds. */
  packedFirst: 'packed_first',
  packedLast: 'packed_last',
  /** Width of the host's windows, in seconds. */
  packedWindow: 'packed_window',
  /** The longest retention of any of the host's windows, in seconds. */
  packedLifetime: 'packed_lifetime',
} as const;

/** Maximum length of a configuration family's change stream. */
export const CONFIG_STREAM_LENGTH_MAX = 1_000;
