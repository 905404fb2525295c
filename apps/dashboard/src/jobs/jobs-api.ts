/** Lists jobs and their metrics. Every function throws a `Problem`. */
import type { JobLister, MetricKinds } from '@ringwatch/dashboards';
import { callApi, isPartial } from '../chart/prometheus-api.ts';
import { probeKinds } from '../histograms/probe-kinds.ts';
import { SYSTEM_JOB } from '../system/system-job.ts';
import type { TimeSpan } from '../route.ts';

/** The fleet and the System view chart these jobs. */
const OWN_JOBS = new Set(['ringwatch', SYSTEM_JOB]);
const NAMES_MAX = 10_000;
/** PromQL's lookback: a chart can show a sample that is this much older than its range. */
const LOOKBACK_SECONDS = 300;

/** Lists names within a time range, and collects the gaps of its responses. */
export class SeriesLister implements JobLister {
  readonly gaps = new Set<string>();

  constructor(
    private readonly span: TimeSpan,
    private readonly signal: AbortSignal,
  ) {}

  metricNames(selector: string): Promise<readonly string[]> {
    return this.labelValues('__name__', [selector]);
  }

  labelNames(selector: string): Promise<readonly string[]> {
    return this.#list('labels', [selector]);
  }

  metricKinds(names: readonly string[], matchers: readonly string[]): Promise<MetricKinds> {
    return probeKinds(names, [matchers], this.span, this.signal);
  }

  labelValues(name: string, selectors: readonly string[]): Promise<readonly string[]> {
    return this.#list(`label/${name}/values`, selectors);
  }

  /** Without selectors, it lists the jobs of all hosts. */
  async jobs(selectors: readonly string[] = []): Promise<string[]> {
    return (await this.labelValues('job', selectors)).filter((job) => !OWN_JOBS.has(job));
  }

  async #list(endpoint: string, selectors: readonly string[]): Promise<readonly string[]> {
    const start = String(this.span.start - LOOKBACK_SECONDS);
    const form = new URLSearchParams({ start, end: String(this.span.end), limit: String(NAMES_MAX) });
    for (const selector of selectors) form.append('match[]', selector);
    const { data, warnings = [] } = await callApi<{ data: string[]; warnings?: string[] }>(
      endpoint,
      form,
      this.signal,
    );
    for (const gap of warnings.filter(isPartial)) this.gaps.add(gap);
    return data;
  }
}
