/**
 * Key lifetimes. A lifetime counts from the timestamp of the content, not from the time of the write, so a
 * late or repeated write never extends it.
 *
 * Lifetimes are computed from the settings, so a changed retention applies to the next write without a
 * migration.
 */
import type { KeyKind } from './key-ref.ts';

const DAY_MS = 86_400_000;
/** Hourly rollups are kept for a year and a month. */
const ROLLUP_MS = 400 * DAY_MS;

/** The retention settings of a route. */
export interface Retention {
  /** Lifetime of raw reports, milliseconds. Default 15 minutes. */
  readonly rawMs: number;
  /** Lifetime of packed history, milliseconds. Default 15 days. */
  readonly historyMs: number;
}

export const DEFAULT_RETENTION: Retention = { rawMs: 15 * 60_000, historyMs: 15 * DAY_MS };

/** Returns the retention for the keys that index packed history, so that they never expire before it. */
export function retentionFor(historyMs: number): Retention {
  return { ...DEFAULT_RETENTION, historyMs: Math.max(DEFAULT_RETENTION.historyMs, historyMs) };
}

/** Default width of a packed history window, in seconds. A new deployment may choose another width. */
export const CHUNK_WINDOW_SECONDS = 600;

/**
 * Returns the lifetime of a kind of key in milliseconds, counted from the newest timestamp of its content.
 * Undefined means that the key does not expire.
 */
export function lifetimeMsOf(kind: KeyKind, { rawMs, historyMs }: Retention): number | undefined {
  switch (kind) {
    case 'report':
    case 'report-index':
      return rawMs;
    case 'chunk':
    case 'pages':
    case 'summary':
    case 'watermark':
      return historyMs;
    case 'schema': // Schemas and host metadata outlive the history that needs them by one day.
    case 'host':
    case 'hosts':
    case 'page-schema':
      return historyMs + DAY_MS;
    case 'page-hosts': // It also lists the hosts that have only rollups.
      return Math.max(historyMs, ROLLUP_MS) + DAY_MS;
    case 'rollup':
    case 'rollup-pages':
    case 'rollup-schema':
    case 'rollup-days':
      return ROLLUP_MS;
    case 'block-folder': // Brokers delete a block when it expires.
    case 'block-piece':
    case 'canary':
    case 'owner':
    case 'config':
    case 'config-versions':
    case 'config-tombstones':
    case 'config-stream':
      return undefined;
  }
}

/** Start of the window that holds `seconds`, Unix seconds. */
export function chunkWindowStart(seconds: number, windowSeconds = CHUNK_WINDOW_SECONDS): number {
  return Math.floor(seconds / windowSeconds) * windowSeconds;
}

/** Start of the UTC day whose hourly rollups share one hash field, Unix seconds. */
export function rollupPeriodStart(seconds: number): number {
  return Math.floor(seconds / 86_400) * 86_400;
}
