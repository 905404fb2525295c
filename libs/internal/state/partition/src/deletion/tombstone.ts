/** A tombstone names deleted data by its hosts, its origin, the labels of its keys and its time. */
import { metricName, parseSeriesKey, upgradeSeriesKey, type Schema } from '@ringwatch/metrics';
import { compileMatcher, METRIC_NAME, type Matcher } from '@ringwatch/promql';
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';

export type SeriesOrigin = 'imported' | 'reported';

/** A key matches if it satisfies all matchers of any selector. */
export type KeySelectors = readonly (readonly Matcher[])[];

export interface Tombstone {
  /** Undefined: all hosts. */
  readonly hostIds?: readonly string[];
  /** Undefined: both origins. */
  readonly origin?: SeriesOrigin;
  /** They see only the labels of the stored key. Undefined: all series, and the reports themselves. */
  readonly selectors?: KeySelectors;
  /** Unix milliseconds, both inclusive. Undefined: no bound. */
  readonly startMs?: number;
  readonly endMs?: number;
  /** A refill has logged the reports again, so their rollups and the host's latest values stay. */
  readonly isRefill?: boolean;
}

/** Unix milliseconds, both inclusive. */
export interface SpanMs {
  readonly firstMs: number;
  readonly lastMs: number;
}

interface CompiledSelectors {
  readonly matches: (key: string) => boolean;
  readonly columns: WeakMap<Schema, readonly number[]>;
}

const hostSets = new WeakMap<readonly string[], ReadonlySet<string>>();
const compiled = new WeakMap<KeySelectors, CompiledSelectors>();

export function coversHost({ hostIds, origin }: Tombstone, hostId: string, ofOrigin: SeriesOrigin): boolean {
  if (origin !== undefined && origin !== ofOrigin) return false;
  if (hostIds === undefined) return true;
  const hosts = hostSets.getOrInsertComputed(hostIds, () => new Set(hostIds));
  return hosts.has(hostId);
}

export function coversKey({ selectors }: Tombstone, key: string): boolean {
  return selectors === undefined || compile(selectors).matches(key);
}

/** Returns the positions of the schema's keys that the tombstone covers. */
export function coveredColumns({ selectors }: Tombstone, schema: Schema): readonly number[] {
  if (selectors === undefined) return [...schema.keys.keys()];
  const { matches, columns } = compile(selectors);
  const covered = columns.getOrInsertComputed(schema, () =>
    schema.keys.flatMap((key, column) => (matches(key) ? column : [])),
  );
  return covered;
}

/** Whether the tombstone's range has any instant of the span. */
export function touchesSpan({ startMs = -Infinity, endMs = Infinity }: Tombstone, span: SpanMs): boolean {
  return startMs <= span.lastMs && span.firstMs <= endMs;
}

/** Whether the tombstone's range has every instant of the span. */
export function coversSpan({ startMs = -Infinity, endMs = Infinity }: Tombstone, span: SpanMs): boolean {
  return startMs <= span.firstMs && span.lastMs <= endMs;
}

/** Returns the tombstone for hourly rollups, which are deleted if the range touches their hour. */
export function widenToHours(tombstone: Tombstone): Tombstone {
  const { startMs, endMs } = tombstone;
  return {
    ...tombstone,
    ...(tombstone.isRefill && { selectors: [] }),
    ...(startMs !== undefined && { startMs: hourStartMs(startMs) }),
    ...(endMs !== undefined && { endMs: hourStartMs(endMs) + HOUR_MS - 1 }),
  };
}

function compile(selectors: KeySelectors): CompiledSelectors {
  const known = compiled.get(selectors);
  if (known !== undefined) return known;
  const tests = selectors.map((matchers) => matchers.map((one) => [one.name, compileMatcher(one)] as const));
  const matches = (stored: string): boolean => {
    const key = upgradeSeriesKey(stored);
    let labels: ReadonlyMap<string, string> | undefined;
    const valueOf = (name: string): string => {
      if (name === METRIC_NAME) return metricName(key);
      labels ??= parseLabels(key);
      return labels.get(name) ?? '';
    };
    return tests.some((all) => all.every(([name, test]) => test(valueOf(name))));
  };
  const result = { matches, columns: new WeakMap<Schema, readonly number[]>() };
  compiled.set(selectors, result);
  return result;
}

/** A key from a legacy folder may be invalid. It then has no labels. */
function parseLabels(key: string): ReadonlyMap<string, string> {
  try {
    return new Map(parseSeriesKey(key).labels);
  } catch {
    return new Map();
  }
}
