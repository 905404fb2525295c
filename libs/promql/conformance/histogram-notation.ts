/** The native histograms of a test script: their notation, and their comparison with a result. */
import { addHistograms, subtractHistograms } from '../src/histogram/arithmetic.ts';
import { CUSTOM_SCHEMA, type Buckets, type Histogram } from '../src/histogram/histogram.ts';
import { parseSampleValue } from '../src/text.ts';

export interface ScriptHistogram extends Histogram {
  /** An expected histogram is compared by its reset hint only if the script states one. */
  readonly statesHint?: boolean;
}

const SERIES = /^\{\{(.*?)\}\}(?:([+-])\{\{(.*?)\}\})?(?:x(\d+))?$/;
const FIELD = /(\w+):\s*(?:\[([^\]]*)\]|(\S+))/g;

/** `{{a}}+{{b}}xn` is `a` followed by n histograms that each add `b`. */
export function expandHistograms(item: string): ScriptHistogram[] {
  const [, first, sign, increment, times = '0'] = SERIES.exec(item) ?? [];
  if (first === undefined) throw new Error(`cannot parse the histogram ${item}`);
  const points = [parseHistogram(first)];
  const combine = sign === '-' ? subtractHistograms : addHistograms;
  for (let i = 0; i < Number(times); i++) {
    const previous = points[i] as ScriptHistogram;
    const next = increment === undefined ? previous : combine(previous, parseHistogram(increment));
    if (next === undefined) throw new Error(`cannot add the histograms of ${item}`);
    points.push(next);
  }
  return points;
}

export function parseHistogram(text: string): ScriptHistogram {
  const fields = new Map(Array.from(text.matchAll(FIELD), ([, name, list, one]) => [name, list ?? one]));
  const list = (name: string): number[] => (fields.get(name)?.match(/\S+/g) ?? []).map(parseNumber);
  const number = (name: string): number => list(name)[0] ?? 0;
  const buckets = (prefix: string): Buckets => {
    const counts = list(`${prefix}buckets`);
    return { indexes: counts.map((_, i) => number(`${prefix}offset`) + i), counts };
  };
  const hint = fields.get('counter_reset_hint') as Histogram['resetHint'] | undefined;
  return {
    schema: number('schema'),
    count: number('count'),
    sum: number('sum'),
    zeroThreshold: number('z_bucket_w'),
    zeroCount: number('z_bucket'),
    positive: buckets(''),
    negative: buckets('n_'),
    customBounds: number('schema') === CUSTOM_SCHEMA ? list('custom_values') : undefined,
    resetHint: hint ?? 'unknown',
    statesHint: hint !== undefined,
  };
}

/** Returns every number that defines a histogram, by name. Empty buckets are omitted. */
export function listFields(histogram: Histogram): Map<string, number> {
  const { schema, count, sum, zeroThreshold, zeroCount, customBounds = [] } = histogram;
  const fields = new Map(Object.entries({ schema, count, sum, zeroThreshold, zeroCount }));
  for (const [i, bound] of customBounds.entries()) fields.set(`bound ${i}`, bound);
  for (const side of ['negative', 'positive'] as const) {
    const { indexes, counts } = histogram[side];
    for (let i = 0; i < indexes.length; i++)
      if (counts[i] !== 0) fields.set(`${side} ${indexes[i]}`, counts[i] as number);
  }
  return fields;
}

function parseNumber(text: string): number {
  const value = parseSampleValue(text);
  if (value === undefined) throw new Error(`cannot parse the value ${text}`);
  return value;
}
