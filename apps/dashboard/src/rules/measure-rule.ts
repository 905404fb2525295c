/**
 * The query of a rule that compares a measure of some hosts with a threshold. Such a rule stores only its
 * PromQL. It is recognised by writing the query again, so the form never misreads an edited expression.
 */
import {
  literalPattern,
  MEASURE_BY_ID,
  measureExpr,
  promqlName,
  promqlString,
  SILENCE_MAX_SECONDS,
  type MeasureId,
  type MeasureMetrics,
  type SourceMetrics,
} from '@ringwatch/host-measures';
import type { Unit } from '../format/units.ts';
import { MEASURE_TOPICS, type ChartTopic } from '../host/chart-topics.ts';

export interface AlertMeasure extends MeasureMetrics {
  readonly id: string;
  readonly title: string;
  readonly unit: Unit;
  /** Its chart on a host's page. */
  readonly chart: ChartTopic | undefined;
  /** The comparison that the form proposes. The default is `>`. */
  readonly operator?: string;
  /** The labels that distinguish the alerts of one host. The summary names the first. */
  readonly by: readonly string[];
  /** True if node exporter lacks the measure. */
  readonly isAgentOnly?: boolean;
}

export type HostChoice =
  | { readonly kind: 'all' }
  /** Host ids with commas between them. `*` matches any text. */
  | { readonly kind: 'names'; readonly names: string }
  | { readonly kind: 'label'; readonly name: string; readonly value: string };

export interface MeasureChoice {
  readonly measure: AlertMeasure;
  readonly hosts: HostChoice;
}

/** The range of a rate. It holds two samples of any target that counts as online. */
const WINDOW = `${SILENCE_MAX_SECONDS}s`;
const STRING = String.raw`"(?:[^"\\]|\\.)*"`;
/** The host matcher is the last one in the first selector that has matchers. */
const FIRST_MATCHERS = new RegExp(String.raw`\{((?:${STRING}|[^"}])*)\}`);
const MATCHER = new RegExp(String.raw`(\w+|${STRING})(=~|!~|!=|=)(${STRING})`, 'g');

function measureOf(id: MeasureId): AlertMeasure {
  return { ...MEASURE_BY_ID[id], chart: MEASURE_TOPICS[id], by: id === 'space' ? ['mountpoint'] : [] };
}

/** Turns a utilization into the bytes that remain available. */
function availableOf(id: 'memory' | 'space', title: string): AlertMeasure {
  const used = measureOf(id);
  const gauge = ({ names: [size, available = size], matchers = [] }: SourceMetrics) =>
    ({ formula: 'gauge', names: [available], matchers }) as const;
  const metrics = { agent: gauge(used.agent), exporter: gauge(used.exporter) };
  return { ...used, ...metrics, id: `${id}-available`, title, unit: 'bytes', operator: '<' };
}

/** A gauge of each program that an agent reports. */
function programMeasureOf(name: string, title: string, unit: Unit): AlertMeasure {
  const gauge = { formula: 'gauge', names: [name] } as const;
  const metrics = { agent: gauge, exporter: gauge, isAgentOnly: true };
  return { ...metrics, id: name, title, unit, chart: 'programs', by: ['program', 'user'] };
}

export const ALERT_MEASURES: readonly [AlertMeasure, ...AlertMeasure[]] = [
  measureOf('cpu'),
  measureOf('memory'),
  availableOf('memory', 'Memory available'),
  measureOf('space'),
  availableOf('space', 'Disk space available'),
  measureOf('disk'),
  measureOf('network'),
  measureOf('load'),
  { ...measureOf('uptime'), operator: '<' },
  programMeasureOf('program_resident_bytes', 'Program memory', 'bytes'),
  programMeasureOf('program_cpu_ratio', 'Program CPU', 'percent'),
  programMeasureOf('program_written_bytes_per_second', 'Program disk write rate', 'bytes-per-second'),
];

export function splitNames(names: string): string[] {
  return names
    .split(/[,，、]/)
    .map((name) => name.trim())
    .filter(Boolean);
}

export function namePattern(name: string): string {
  return name.split('*').map(literalPattern).join('.*');
}

/** Returns an empty text while the choice of hosts is incomplete. */
export function measureQuery({ measure, hosts }: MeasureChoice): string {
  const options = { window: WINDOW, by: measure.by, isAgentOnly: measure.isAgentOnly ?? false };
  switch (hosts.kind) {
    case 'all':
      return measureExpr(measure, options);
    case 'names': {
      const pattern = splitNames(hosts.names).map(namePattern).join('|');
      return pattern && measureExpr(measure, { ...options, hosts: { operator: '=~', pattern } });
    }
    case 'label': {
      if (hosts.name === '' || hosts.value === '') return '';
      const matcher = `${promqlName(hosts.name)}=${promqlString(hosts.value)}`;
      const narrow = <Metrics extends SourceMetrics>(metrics: Metrics): Metrics => ({
        ...metrics,
        matchers: [...(metrics.matchers ?? []), matcher],
      });
      const narrowed = { agent: narrow(measure.agent), exporter: narrow(measure.exporter) };
      // The alerts keep the label, so that receivers and silences can match it.
      return measureExpr(narrowed, { ...options, by: [...options.by, hosts.name] });
    }
  }
}

/** Returns the choice that {@link measureQuery} turns into this query, which may be in parentheses. */
export function findMeasureChoice(query: string): MeasureChoice | undefined {
  const candidates = hostCandidates(query).flatMap((hosts) =>
    ALERT_MEASURES.filter(({ agent }) => query.includes(agent.names[0])).map((measure) => ({
      measure,
      hosts,
    })),
  );
  return candidates.find((choice) => {
    const written = measureQuery(choice);
    return query === written || query === `(${written})`;
  });
}

/** Such as `CPU busy of web-1, web-2`. */
export function describeChoice({ measure: { title }, hosts }: MeasureChoice): string {
  switch (hosts.kind) {
    case 'all':
      return `${title} of all hosts`;
    case 'names':
      return `${title} of ${splitNames(hosts.names).join(', ')}`;
    case 'label':
      return `${title} of the hosts with ${hosts.name}=${hosts.value}`;
  }
}

function hostCandidates(query: string): HostChoice[] {
  const all = { kind: 'all' } as const;
  const matchers = FIRST_MATCHERS.exec(query)?.[1] ?? '';
  const [, name = '', operator, quoted = ''] = [...matchers.matchAll(MATCHER)].at(-1) ?? [];
  const value = unquote(quoted);
  if (operator === '=') return [all, { kind: 'label', name: unquote(name), value }];
  // A pattern has only escaped characters, wildcards and alternatives.
  const names = value.replaceAll(
    /\\(.)|\.(\*)|\|/g,
    (_, escaped?: string, star?: string) => escaped ?? star ?? ', ',
  );
  return [all, { kind: 'names', names }];
}

/** Decodes only JSON strings. PromQL has further escapes, which the form never writes. */
function unquote(text: string): string {
  try {
    return text.startsWith('"') ? (JSON.parse(text) as string) : text;
  } catch {
    return text;
  }
}
