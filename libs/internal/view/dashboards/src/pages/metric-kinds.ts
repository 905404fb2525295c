/**
 * Finds the metrics that are native histograms or deltas. Their names do not differ from those of gauges, and
 * a sender may deliver no metadata, so a query inspects their samples.
 */
import { literalPattern, promqlString } from '@ringwatch/host-measures';
import type { QuerySeries } from '@ringwatch/kernel/text';

/** A histogram of deltas is a `histogram`, because it needs the same queries. */
export type MetricKind = 'histogram' | 'delta' | 'float';
export type MetricKinds = ReadonlyMap<string, MetricKind>;

export interface KindProbe {
  /** The lists of matchers of which a series must satisfy one. */
  readonly alternatives: readonly (readonly string[])[];
  /** The length of the displayed time. */
  readonly rangeSeconds: number;
  /** Evaluates an expression at the end of the displayed time. */
  evaluate(expr: string): Promise<readonly QuerySeries[]>;
}

const NAMES_MAX = 1_000;
/** PromQL's lookback. */
const RECENT_SECONDS = 300;
/** Holds the metric name, which `histogram_count` drops. */
const NAME_LABEL = 'probed_name';
const TEMPORALITY_LABEL = '__temporality__';
/** These suffixes already determine the query of a metric. */
const TYPED_NAME = /_(?:total|bucket|info|created)$/;

/** Reads the whole range only for metrics without a recent sample. A metric without samples has no kind. */
export async function findMetricKinds(names: readonly string[], probe: KindProbe): Promise<MetricKinds> {
  const kinds = new Map<string, MetricKind>();
  const probed = names.filter((name) => !TYPED_NAME.test(name)).slice(0, NAMES_MAX);
  for (const seconds of [RECENT_SECONDS, RECENT_SECONDS + Math.ceil(probe.rangeSeconds)]) {
    const unknown = probed.filter((name) => !kinds.has(name));
    if (unknown.length === 0) break;
    for (const series of await probe.evaluate(kindQuery(unknown, probe.alternatives, seconds))) {
      const name = series.metric[NAME_LABEL] ?? '';
      const known = kinds.get(name) ?? 'float';
      if (known !== 'histogram') kinds.set(name, kindOf(series) ?? known);
    }
  }
  return kinds;
}

/** The result has a series per name and temporality. Its value is 1 for histograms, and 0 for floats. */
function kindQuery(
  names: readonly string[],
  alternatives: KindProbe['alternatives'],
  seconds: number,
): string {
  const nameMatcher = `__name__=~${promqlString(names.map((name) => literalPattern(name)).join('|'))}`;
  const parts = alternatives.map((matchers) => {
    const last = `last_over_time({${[nameMatcher, ...matchers].join(', ')}}[${seconds}s])`;
    return `label_replace(${last}, "${NAME_LABEL}", "$1", "__name__", "(.+)")`;
  });
  const named = parts.join(' or ');
  const group = `group by (${NAME_LABEL}, ${TEMPORALITY_LABEL})`;
  return `${group} (histogram_count(${named})) or 0 * ${group} (${named})`;
}

function kindOf({ metric, values }: QuerySeries): MetricKind | undefined {
  if (values[0]?.[1] === '1') return 'histogram';
  return metric[TEMPORALITY_LABEL] === 'delta' ? 'delta' : undefined;
}
