/** The form of a built-in rule, and the parts that their expressions and summaries share. */

export const SECOND = 1_000;
export const MINUTE = 60 * SECOND;

export interface Definition {
  readonly name: string;
  readonly expression: string;
  readonly forMs: number;
  readonly keepFiringForMs?: number;
  readonly severity: 'warning' | 'critical';
  readonly summary: string;
  /** The consequence and the remedy. */
  readonly description: string;
}

export const PERCENT = '{{ $value | humanizePercentage }}';
export const INSTANCE = '{{ $labels.instance }}';
/** `ROLE/NAME` of a process. Prometheus has the scraped address instead. */
export const PROCESS = '{{ $labels.instance | reReplaceAll "^ringwatch-system/" "" }}';
/** The name of the reporting broker. */
export const BROKER = '{{ $labels.instance | reReplaceAll "^ringwatch-system/broker/" "" }}';
export const STORAGE_CLUSTER = 'storage cluster {{ $labels.storage_cluster }}';

export const latest = (selector: string): string => `last_over_time(${selector}[1m])`;

/** The highest value that any process reports, for each value of the labels. */
export const worstOf = (selector: string, ...labels: readonly string[]): string =>
  `max by (${['job', ...labels].join(', ')}) (${latest(selector)})`;

/** True during an outage and for a minute afterwards, while the processes report their recovery. */
export const wasDown = (selector: string): string => `min_over_time(${selector}[1m]) == 0`;
