/**
 * Samples a metrics registry into the columns of one fixed schema.
 *
 * 1. The first sample fixes the schema: the series that exist then, and those of `LABEL_VALUES`.
 * 2. A counter without events is 0, so that `rate` and `increase` see its first event. A gauge without a
 *    value is absent.
 * 3. A metric whose collector throws is absent, and does not affect other metrics.
 */
import { formatSeriesKey, packValues, schemaOf, type Report, type Schema } from '@ringwatch/metrics';
import type { Registry } from 'prom-client';
import { isAggregated, isReported, LABEL_VALUES, reportedValue } from './reported-series.ts';

type Labels = Readonly<Record<string, string | number | undefined>>;

/** The members of prom-client's metric classes that are used here. Its types omit some of them. */
interface RegisteredMetric {
  readonly name: string;
  readonly type: string;
  readonly labelNames: readonly string[];
  readonly upperBounds?: readonly number[];
  get(): Promise<{ values: readonly { metricName?: string; labels: Labels; value: number }[] }>;
}

export class RegistrySampler {
  #schema: Schema | undefined;

  constructor(private readonly registry: Registry) {}

  async sample(): Promise<Pick<Report, 'schema' | 'values'>> {
    const samples = new Map<string, number>();
    for (const metric of this.registry.getMetricsAsArray() as unknown as RegisteredMetric[])
      if (isReported(metric.name)) await sampleMetric(metric, samples);
    const schema = (this.#schema ??= schemaOf([...samples.keys()]));
    return { schema, values: packValues(schema.keys.map((key) => samples.get(key) ?? Number.NaN)) };
  }
}

async function sampleMetric(metric: RegisteredMetric, samples: Map<string, number>): Promise<void> {
  const collected = await metric.get().catch(() => undefined);
  const isGauge = metric.type === 'gauge';
  for (const key of declaredKeys(metric)) samples.set(key, isGauge || !collected ? Number.NaN : 0);
  for (const { metricName = metric.name, labels, value } of collected?.values ?? []) {
    const key = keyOf(metricName, labels);
    const known = samples.get(key) ?? Number.NaN;
    // A report cannot hold an infinity.
    if (!Number.isFinite(value)) samples.set(key, known);
    else if (Number.isNaN(known)) samples.set(key, value);
    else samples.set(key, isGauge ? Math.max(known, value) : known + value);
  }
}

/** The series that a metric can have, if all values of its reported labels are declared. */
function declaredKeys({ name, labelNames, upperBounds }: RegisteredMetric): string[] {
  let labelSets: Labels[] = [{}];
  for (const label of labelNames.filter((one) => !isAggregated(one))) {
    const values = LABEL_VALUES[name]?.[label] ?? [];
    labelSets = labelSets.flatMap((labels) => values.map((value) => ({ ...labels, [label]: value })));
  }
  if (upperBounds === undefined) return labelSets.map((labels) => keyOf(name, labels));
  return labelSets.flatMap((labels) => [
    ...[...upperBounds, '+Inf'].map((le) => keyOf(`${name}_bucket`, { ...labels, le })),
    keyOf(`${name}_sum`, labels),
    keyOf(`${name}_count`, labels),
  ]);
}

function keyOf(name: string, labels: Labels): string {
  const kept: Record<string, string> = {};
  // A scrape copies the registry's label `app` into the labels of some series. Here it is a host label.
  for (const [label, value = ''] of Object.entries(labels))
    if (label !== 'app' && !isAggregated(label)) kept[label] = reportedValue(label, String(value));
  return formatSeriesKey(name, kept);
}
