/**
 * Samples a metrics registry into the columns of a schema that rarely changes.
 *
 * 1. The first sample fixes the schema: the series that exist then, and those of `LABEL_VALUES`. Only a
 *    new series that names a subject changes it, at most once per {@link SCHEMA_CHANGE_EVERY_MS}.
 * 2. A counter without events is 0, so that `rate` and `increase` see its first event. A gauge without a
 *    value is absent.
 * 3. A metric whose collector throws is absent, and does not affect other metrics.
 */
import { formatSeriesKey, packValues, schemaOf, type Report, type Schema } from '@ringwatch/metrics';
import type { Registry } from 'prom-client';
import { isAggregated, isReported, LABEL_VALUES, namesSubjects, reportedValue } from './reported-series.ts';

type Labels = Readonly<Record<string, string | number | undefined>>;

/** The members of prom-client's metric classes that are used here. Its types omit some of them. */
interface RegisteredMetric {
  readonly name: string;
  readonly type: string;
  readonly labelNames: readonly string[];
  readonly upperBounds?: readonly number[];
  get(): Promise<{ values: readonly { metricName?: string; labels: Labels; value: number }[] }>;
}

/** Keeps a process below the default quota of 100 new schemas per host and hour. */
const SCHEMA_CHANGE_EVERY_MS = 60_000;

const declaredKeysOf = new WeakMap<RegisteredMetric, readonly string[]>();

export class RegistrySampler {
  #schema: Schema | undefined;
  #fixedKeys: readonly string[] | undefined;
  #changedAtMs = -Infinity;

  constructor(private readonly registry: Registry) {}

  /** @param nowMs monotonic. */
  async sample(nowMs: number): Promise<Pick<Report, 'schema' | 'values'>> {
    const fixed = new Map<string, number>();
    const subjects = new Map<string, number>();
    for (const metric of this.registry.getMetricsAsArray() as unknown as RegisteredMetric[])
      if (isReported(metric.name)) await sampleMetric(metric, namesSubjects(metric.name) ? subjects : fixed);
    this.#fixedKeys ??= [...fixed.keys()];
    const schema = this.#updateSchema([...this.#fixedKeys, ...subjects.keys()], nowMs);
    const values = schema.keys.map((key) => fixed.get(key) ?? subjects.get(key) ?? Number.NaN);
    return { schema, values: packValues(values) };
  }

  #updateSchema(keys: readonly string[], nowMs: number): Schema {
    this.#schema ??= schemaOf(keys);
    if (nowMs - this.#changedAtMs < SCHEMA_CHANGE_EVERY_MS) return this.#schema;
    const known = new Set(this.#schema.keys);
    if (keys.every((key) => known.has(key))) return this.#schema;
    this.#schema = schemaOf(keys);
    this.#changedAtMs = nowMs;
    return this.#schema;
  }
}

async function sampleMetric(metric: RegisteredMetric, samples: Map<string, number>): Promise<void> {
  const collected = await metric.get().catch(() => undefined);
  const isGauge = metric.type === 'gauge';
  for (const key of declaredKeysOf.getOrInsertComputed(metric, declaredKeys))
    samples.set(key, isGauge || !collected ? Number.NaN : 0);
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
  for (const label of labelNames.filter((one) => !isAggregated(name, one))) {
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
    if (label !== 'app' && !isAggregated(name, label)) kept[label] = reportedValue(label, String(value));
  return formatSeriesKey(name, kept);
}
