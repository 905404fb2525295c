/** Builds the PromQL of a measure. A host that has the measure in both sources gets the agent's value. */
import {
  HOST_LABELS,
  IMPORTED,
  importMatchers,
  mergedByHost,
  REPLICA_LABELS,
  reportMatcher,
  withHostId,
  type HostFilter,
} from './host-identity.ts';
import { SILENCE_MAX_SECONDS } from './liveness.ts';
import {
  IDLE_MODES,
  MEASURE_BY_ID,
  type MeasureMetrics,
  type Source,
  type SourceMetrics,
} from './measures.ts';
import { promqlName, selectorOf } from './promql-text.ts';
import { availableShareExpr } from './used-share.ts';

/** Writes a selector. It may add matchers of its own. */
export type Select = (name: string, ...matchers: string[]) => string;

export interface QueryOptions {
  /** The range of a rate, such as `60s`. */
  readonly window: string;
  /** Computes rates from the last two samples, as the map does. */
  readonly isInstant?: boolean;
  /** Reads only the idle CPU modes, and assumes that each series is one core. */
  readonly isLarge?: boolean;
  /** Takes the highest or lowest value of a gauge or a utilization in the window, instead of the last. */
  readonly peak?: 'max' | 'min' | undefined;
  /**
   * Omits a host while its `up` is 0, so that no window or lookback prolongs its last values. Brokers do not
   * cache such a query.
   */
  readonly omitsDown?: boolean;
  /** Further labels to keep. */
  readonly by?: readonly string[];
}

export interface FleetOptions extends QueryOptions {
  /** The default is all hosts. */
  readonly hosts?: HostFilter | undefined;
  readonly isAgentOnly?: boolean;
}

const IDLE = `mode=~"${IDLE_MODES.join('|')}"`;
const BUSY = `mode!~"${IDLE_MODES.join('|')}"`;
const PER_HOST = 'without (cpu, mode)';
const REPORTED = 'job="ringwatch"';
const [UPTIME] = MEASURE_BY_ID.uptime.agent.names;
/** The share of a window that an agent's reports must cover for a rate of its idle time. */
const COVERED_SHARE_MIN = 0.95;

/** Returns an expression with one series per host, whose `instance` is the host id. */
export function measureExpr(measure: MeasureMetrics, options: FleetOptions): string {
  const { hosts, by = [] } = options;
  const agent = sourceExpr(measure, 'agent', hosts ? [reportMatcher(hosts)] : [], options);
  if (options.isAgentOnly) return agent;
  const alternatives = hosts ? importMatchers(hosts) : [[]];
  const targets = alternatives.map((matchers) => sourceExpr(measure, 'exporter', matchers, options));
  const exporter = `max by (${labelList(['instance', ...by])}) (${withHostId(targets.join(' or '))})`;
  // `vector(0)` has no `instance`, so it removes the series that name no machine.
  return `${agent} or on (instance) (${exporter} unless on (instance) vector(0))`;
}

/** Returns an expression with one series per agent or target, with the labels that name its host. */
export function sourceExpr(
  measure: MeasureMetrics,
  source: Source,
  matchers: readonly string[],
  options: QueryOptions,
): string {
  const values = formulaExpr(measure, source, matchers, options);
  if (!options.omitsDown) return values;
  if (source === 'agent') return omitDown(values, [REPORTED, ...matchers]);
  return omitDown(values, [IMPORTED, ...matchers], HOST_LABELS);
}

/** Removes the series of the hosts whose selected `up` series are all 0. @param labels name a host. */
export function omitDown(
  expr: string,
  matchers: readonly string[],
  labels: readonly string[] = ['instance'],
): string {
  const host = labelList(labels);
  return `(${expr}) unless on (${host}) max by (${host}) (${selectorOf('up', ...matchers)}) == 0`;
}

function formulaExpr(
  measure: MeasureMetrics,
  source: Source,
  matchers: readonly string[],
  options: QueryOptions,
): string {
  const metrics = measure[source];
  const [name] = metrics.names;
  const isExporter = source === 'exporter';
  const by = labelList([...(isExporter ? HOST_LABELS : ['instance']), ...(options.by ?? [])]);
  const select = selectOf(measure, source, matchers);
  // `rate` is too low at the start and the end of a series, which the idle form would show as a busy CPU.
  const isIdleForm = metrics.formula === 'busy' && (options.isLarge || (isExporter && options.isInstant));
  const isInstant = options.isInstant || (isExporter && isIdleForm);
  const window = isExporter && isInstant ? `${SILENCE_MAX_SECONDS}s` : options.window;
  const rate: Select = (...selector) => {
    const series = select(...selector);
    if (!isInstant) return `rate(${series}[${window}])`;
    // After a change of a host's labels, the window also holds the ended series, whose rate would be added.
    return isExporter || metrics.formula === 'busy'
      ? `irate(${series}[${window}])`
      : `(irate(${series}[${window}]) and ${series})`;
  };
  const gauge = (extreme: 'max' | 'min'): Select =>
    options.peak ? (...selector) => `${extreme}_over_time(${select(...selector)}[${window}])` : select;
  switch (metrics.formula) {
    case 'busy': {
      // Averages and ratios are the same for any number of replicas. This ratio selects each series once.
      const ratio = (grouping: string): string =>
        `1 / (1 + sum ${grouping} (${rate(name, IDLE)}) / sum ${grouping} (${rate(name, BUSY)})) >= 0`;
      if (!isIdleForm && !isInstant) return ratio(`by (${by})`);
      // The series of one mode suffice to tell which labels are current.
      const current = `count ${PER_HOST} (${select(name, 'mode="idle"')})`;
      if (!isIdleForm) return `avg by (${by}) (${ratio(PER_HOST)} and ${current})`;
      const busy = `clamp_min(1 - sum by (${by}) (avg by (${by}, mode) (${rate(name, IDLE)})), 0)`;
      if (isInstant) return busy;
      // The uptime grows by less than the window if the agent's reports cover only a part of it.
      // A constant uptime proves nothing.
      const isUncovered = `(delta(${select(UPTIME)}[${window}]) != 0) < ${COVERED_SHARE_MIN} * ${window}`;
      return `${busy} unless on (instance) ${isUncovered}`;
    }
    case 'used': {
      const available = availableExpr(metrics, gauge(options.peak === 'min' ? 'max' : 'min'));
      return `1 - min by (${by}) (${withoutSkipped(available, metrics, select)})`;
    }
    case 'gauge':
      return `max by (${by}) (${gauge(options.peak ?? 'max')(name)})`;
    case 'age':
      return `time() - max by (${by}) (${select(name)})`;
    case 'rate':
      if (isExporter) return `sum by (${by}) (${importedRates(metrics, rate, by)})`;
      return `sum by (${by}) (${reportedRates(metrics, rate)})`;
  }
}

/** Rates have no metric name, so `or` would drop the second direction without a label of its own. */
function reportedRates({ names: [first, second] }: SourceMetrics, rate: Select): string {
  if (second === undefined) return rate(first);
  return `${rate(first)} or label_replace(${rate(second)}, "direction", "out", "", "")`;
}

/** Counts each series once, however many senders forward it. */
function importedRates({ names, perLabel }: SourceMetrics, rate: Select, by: string): string {
  const grouping = perLabel ? `by (${by}, ${perLabel})` : `without (${labelList(REPLICA_LABELS)})`;
  return names.map((name) => `max ${grouping} (${rate(name)})`).join(' + ');
}

/** Returns the available share of each series of a measure with the formula `used`. */
export function availableExpr({ names }: SourceMetrics, select: Select): string {
  const [size = '', available = '', free] = names.map((name) => select(name));
  return availableShareExpr(size, available, free);
}

/**
 * Applies `write` to both sources without aggregating, for an alerting rule in which low values are bad. The
 * agent's series keep their labels. Imported series get the host id as `instance`.
 */
export function alertExpr(
  measure: MeasureMetrics,
  write: (metrics: SourceMetrics, select: Select, source: Source) => string,
): string {
  const expr = (source: Source): string => {
    const select = selectOf(measure, source, []);
    return withoutSkipped(write(measure[source], select, source), measure[source], select);
  };
  return `(${expr('agent')} or on (instance) ${mergedByHost('min', expr('exporter'))})`;
}

function selectOf(measure: MeasureMetrics, source: Source, matchers: readonly string[]): Select {
  const shared = [
    ...(source === 'exporter' ? [IMPORTED] : []),
    ...(measure[source].matchers ?? []),
    ...matchers,
  ];
  return (name, ...own) => selectorOf(name, ...own, ...shared);
}

function withoutSkipped(expr: string, { skipIf }: SourceMetrics, select: Select): string {
  return skipIf === undefined ? expr : `${expr} unless ${select(skipIf)} == 1`;
}

function labelList(labels: readonly string[]): string {
  return Array.from(new Set(labels), (label) => promqlName(label)).join(', ');
}
