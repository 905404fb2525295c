/** The form of a built-in rule, and the parts that their expressions and summaries share. */

export const SECOND = 1_000;
export const MINUTE = 60 * SECOND;

/** The charts and tables that the parameter `chart` of a host's page selects. */
export type HostChart =
  | 'clock'
  | 'conntrack'
  | 'cpu'
  | 'disk-io'
  | 'inodes'
  | 'load'
  | 'memory'
  | 'network'
  | 'network-errors'
  | 'oom'
  | 'open-files'
  | 'pressure'
  | 'raid'
  | 'readonly'
  | 'space'
  | 'swap'
  | 'units';

export type ConsumedResource = 'cpu' | 'memory' | 'peak-memory';

/**
 * Keeps an alert firing in a worse state, which its rule does not return. The expression returns the host of
 * each such alert, and its `mountpoint`, `device` or `name` if it has one.
 */
export interface SubjectHold {
  readonly expression: string;
  /** The annotation `data_missing` of a held alert, if the rule's data is absent meanwhile. */
  readonly dataMissing?: string;
}

/** What the evaluator adds to the alerts of a built-in rule about hosts. */
export interface HostTraits {
  /** The annotation `chart_url` links to the host's page, at this chart. `page` is the top of the page. */
  readonly chart?: HostChart | 'page';
  /** The annotation `top_consumer` names the program that uses the most of this resource. */
  readonly consumer?: ConsumedResource;
  readonly subjectHolds?: readonly SubjectHold[];
  /** A gap restarts `for` instead of pausing it, because it shows that space was freed. */
  readonly isForecast?: true;
  /** The rule's data can be current while its machine is offline, so its pending alerts fire even then. */
  readonly firesWhileOffline?: true;
}

export interface Definition {
  readonly name: string;
  readonly expression: string;
  readonly forMs: number;
  /** The default is that of the rule's group. */
  readonly keepFiringForMs?: number;
  readonly severity: 'warning' | 'critical';
  readonly summary: string;
  /** The consequence and the remedy. */
  readonly description: string;
  /** The template of the annotation `chart_url`, for a link to another page than a host's. */
  readonly chartUrl?: string;
  readonly host?: HostTraits;
}

export const PERCENT = '{{ $value | humanizePercentage }}';
export const COUNT = '{{ $value | printf "%.0f" }}';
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
