/** Writes one condition for the agent and for node exporter, from node exporter's metric names. */
import { IMPORTED, mergedByHost, selectorOf, type Select, type Source } from '@ringwatch/host-measures';
import { EXPORTER_ALIASES } from '@ringwatch/metrics';

const REPORTED = 'job="ringwatch"';
/** Agents report often, so a short range suffices and costs less. A scrape may take place once a minute. */
const RATE_RANGE: Readonly<Record<Source, string>> = { agent: '2m', exporter: '5m' };

/** Selects the series of one source. A name is node exporter's, without the prefix `node_`. */
export interface Metrics {
  readonly source: Source;
  readonly select: Select;
  readonly rate: Select;
}

export interface MachineCondition {
  /** A machine whose agent has this metric is judged by the agent alone. */
  readonly metric: string;
  /** Matchers for node exporter's devices, which omit the devices that the agent does not collect. */
  readonly devices?: readonly string[] | undefined;
  /** Returns the series that are in trouble. */
  readonly write: (metrics: Metrics) => string;
}

/** Returns an expression with one alert per machine and device, whose `instance` is the host id. */
export function machineExpr({ metric, devices, write }: MachineCondition): string {
  const condition = write(metricsOf('agent', selectReported));
  // Labels such as `field` only select the metric.
  const selecting = Object.keys(aliasOf(metric).where);
  const agent = selecting.length === 0 ? condition : `max without (${selecting.join(', ')}) (${condition})`;
  return `(${agent}) or (${exporterExpr(write, devices)} unless on (instance) ${selectReported(metric)})`;
}

/** For a metric that only node exporter has. */
export function exporterExpr(write: MachineCondition['write'], devices: readonly string[] = []): string {
  const select: Select = (name, ...matchers) => selectorOf(`node_${name}`, ...matchers, IMPORTED, ...devices);
  return mergedByHost('max', write(metricsOf('exporter', select)));
}

/** Selects the agent's own names, because an agent may turn its aliases off. */
export function selectReported(name: string, ...matchers: string[]): string {
  const { source, where } = aliasOf(name);
  const selecting = Object.entries(where).map(([label, value]) => `${label}="${value}"`);
  return selectorOf(source, ...selecting, ...matchers, REPORTED);
}

function aliasOf(name: string): { readonly source: string; readonly where: object } {
  const alias = EXPORTER_ALIASES.find((each) => each.name === `node_${name}`);
  return { source: alias?.source ?? name, where: alias?.where ?? {} };
}

function metricsOf(source: Source, select: Select): Metrics {
  return { source, select, rate: (...selector) => `rate(${select(...selector)}[${RATE_RANGE[source]}])` };
}
