/** The state of an agent's targets, with the fields of Prometheus' `/targets`, and without secrets. */
import type { Labels } from '@ringwatch/metrics';
import { formatDuration } from '@ringwatch/promql/internal';
import { PARAM_PREFIX, redactUrl, type Target, type DroppedTargets } from '../target.ts';

export type TargetHealth = 'unknown' | 'up' | 'down';

export interface LastScrape {
  readonly timeMs: number;
  readonly durationMs: number;
  readonly failure: string | undefined;
}

export interface ActiveTarget {
  readonly discoveredLabels: Labels;
  readonly labels: Labels;
  readonly scrapePool: string;
  readonly scrapeUrl: string;
  readonly lastError: string;
  /** RFC 3339. */
  readonly lastScrape: string;
  /** Seconds. */
  readonly lastScrapeDuration: number;
  readonly health: TargetHealth;
  readonly scrapeInterval: string;
  readonly scrapeTimeout: string;
}

export interface TargetReport {
  readonly active: readonly ActiveTarget[];
  readonly dropped: readonly DroppedTargets[];
  readonly problems: readonly string[];
}

/** The limits on a report as JSON, and after compression. */
export const REPORT_BYTES_MAX = 16 * 1024 * 1024;
export const REPORT_GZIP_BYTES_MAX = 2 * 1024 * 1024;

const NEVER = '0001-01-01T00:00:00Z';
const HIDDEN = 'xxxxx';
const TEXT_LENGTH_MAX = 1_000;
/** The parameters of probes, federation and node exporter. Any other may be a secret. */
const SHOWN_PARAMETERS = new Set(['target', 'module', 'match[]', 'collect[]', 'exclude[]', 'format']);
/** `kubectl apply` copies a whole object, with its environment variables, into an annotation. */
const SECRET_LABEL = /^__.*(?:last_applied_configuration|passw|secret|token|credential|api_?key)/i;

export function describeTarget(
  target: Target,
  health: TargetHealth,
  last: LastScrape | undefined,
): ActiveTarget {
  // Gateways pass on only Prometheus' fields, so a discovered label marks a check.
  const marker = target.check && { __check__: 'true' };
  return {
    discoveredLabels: target.origin?.labels ?? { ...target.labels, ...marker },
    labels: target.labels,
    scrapePool: target.origin?.job ?? target.labels['job'] ?? '',
    scrapeUrl: shownUrlOf(target.url),
    lastError: last?.failure?.slice(0, TEXT_LENGTH_MAX) ?? '',
    lastScrape: last === undefined ? NEVER : new Date(last.timeMs).toISOString(),
    lastScrapeDuration: Math.round(1_000 * (last?.durationMs ?? 0)) / 1_000_000,
    health,
    scrapeInterval: formatDuration(target.intervalMs),
    scrapeTimeout: formatDuration(target.timeoutMs),
  };
}

export function withoutSecrets(labels: Labels): Labels {
  return Object.fromEntries(Object.entries(labels).map(([name, value]) => [name, shownValueOf(name, value)]));
}

function shownUrlOf(text: string): string {
  const shown = new URLSearchParams();
  for (const [name, value] of new URL(text).searchParams)
    shown.append(value === '' ? HIDDEN : name, shownValueOf(PARAM_PREFIX + name, value));
  return redactUrl(text) + (shown.size === 0 ? '' : `?${shown.toString()}`);
}

function shownValueOf(name: string, value: string): string {
  const isParameter = name.startsWith(PARAM_PREFIX);
  if (isParameter ? !SHOWN_PARAMETERS.has(name.slice(PARAM_PREFIX.length)) : SECRET_LABEL.test(name))
    return HIDDEN;
  const isAddress = name === '__address__' || name === `${PARAM_PREFIX}target` || value.includes('://');
  return (isAddress ? redactUrl(value) : value).slice(0, TEXT_LENGTH_MAX);
}
