/** Writes the PromQL of a job's figures. */
import { promqlString, selectorOf } from '@ringwatch/host-measures';
import { storedNameOf, type JobProfile, type Requests, type Timer } from './job-profile.ts';

export interface Figure {
  readonly title: string;
  readonly expr: string;
  readonly unit: 'reqps' | 'percentunit' | 's' | 'ms';
}

interface QuantileQuery {
  readonly expr: string;
  /** Names the kind of histogram in a title or a legend. Empty if the job has only one kind. */
  readonly suffix: string;
}

const TYPICAL_QUANTILE = 0.95;

export class JobQueries {
  /**
   * @param matchers select the job's series.
   * @param window the range of a rate.
   */
  constructor(
    private readonly profile: JobProfile,
    private readonly matchers: readonly string[],
    private readonly window: string,
  ) {}

  select(name: string, ...more: string[]): string {
    return selectorOf(name, ...this.matchers, ...more);
  }

  /** `rate` also suits deltas, whereas `irate` does not. */
  #seriesRate(name: string, ...more: string[]): string {
    return `rate(${this.select(name, ...more)}[${this.window}])`;
  }

  /** A series that is sent both as a native and as a classic histogram counts once. */
  rate(name: string, by: readonly string[] = [], ...more: string[]): string {
    const classic = this.#seriesRate(name, ...more);
    const family = storedNameOf(name, this.profile.kinds);
    if (family === name) return sumOf(classic, by);
    const native = `histogram${name.slice(family.length)}(${this.#seriesRate(family, ...more)})`;
    return sumOf(this.profile.stored.has(name) ? `${native} or ${classic}` : native, by);
  }

  /** Returns undefined without a status label. A time without requests has no value. */
  errorShare({ counter, statusLabel, protocol }: Requests, by: readonly string[] = []): string | undefined {
    if (statusLabel === undefined) return undefined;
    const all = this.rate(counter, by);
    const errors = this.rate(counter, by, `${statusLabel}=~${promqlString(protocol.errorPattern)}`);
    // The series of a status exists only after its first response.
    return `(${errors} or 0 * ${all}) / (${all} > 0)`;
  }

  /**
   * Returns one query for each kind of histogram that the job has, because PromQL cannot add native buckets
   * to classic ones. The comparison removes the NaN of a time without observations.
   */
  quantiles(family: string, quantile: number, by: readonly string[] = []): QuantileQuery[] {
    const { kinds, stored } = this.profile;
    const sums = new Map<string, string>();
    if (kinds.get(family) === 'histogram') sums.set('native', sumOf(this.#seriesRate(family), by));
    if (stored.has(`${family}_bucket`))
      sums.set('classic', sumOf(this.#seriesRate(`${family}_bucket`), ['le', ...by]));
    return Array.from(sums, ([kind, sum]) => ({
      expr: `histogram_quantile(${quantile}, ${sum}) >= 0`,
      suffix: sums.size > 1 ? `, ${kind}` : '',
    }));
  }

  mean(family: string, by: readonly string[] = []): string {
    return `${this.rate(`${family}_sum`, by)} / (${this.rate(`${family}_count`, by)} > 0)`;
  }

  latencies({ family, hasBuckets, unit }: Timer, by: readonly string[] = []): Figure[] {
    if (!hasBuckets) return [{ title: 'Mean latency', expr: this.mean(family, by), unit }];
    const queries = this.quantiles(family, TYPICAL_QUANTILE, by);
    return queries.map(({ expr, suffix }) => ({ title: `p95 latency${suffix}`, expr, unit }));
  }

  /** Returns the request rate, and the error share and the latency if the job has them. */
  figures(requests: Requests, by: readonly string[] = []): Figure[] {
    const figures: Figure[] = [{ title: 'Requests', expr: this.rate(requests.counter, by), unit: 'reqps' }];
    const errors = this.errorShare(requests, by);
    if (errors !== undefined) figures.push({ title: 'Errors', expr: errors, unit: 'percentunit' });
    if (requests.timer !== undefined) figures.push(...this.latencies(requests.timer, by));
    return figures;
  }
}

function sumOf(expr: string, by: readonly string[]): string {
  return by.length === 0 ? `sum(${expr})` : `sum by (${by.join(', ')}) (${expr})`;
}

/** Returns the figures of the job's first protocol, for the series that also satisfy `matchers`. */
export function headlineFigures(profile: JobProfile, matchers: readonly string[], window: string): Figure[] {
  const [requests] = profile.requests;
  if (requests === undefined) return [];
  return new JobQueries(profile, [`job=${promqlString(profile.job)}`, ...matchers], window).figures(requests);
}
