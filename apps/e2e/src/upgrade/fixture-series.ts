/** The imported series that a release is given when a fixture is written. */
import type { WrittenSeries } from '../prometheus/remote-write.ts';
import { HISTORY_START, NOW } from './fixture-reports.ts';

/** The job of the series that the brokers acknowledged, and of those in the agent's buffer. */
export const IMPORTED_JOB = 'imported';
export const BUFFERED_JOB = 'buffered';

const EXTREMES = [1.5e300, -1e-300, Math.PI, 0, 2 ** 53];
/** Enough for a page to span several slices of the embedded store. */
const WIDE_SERIES = 100;

/** Scrape times with jitter, in Unix milliseconds. */
export function scrapeTimes(start: number, count: number, stepSeconds: number): number[] {
  return Array.from({ length: count }, (_, i) => (start + i * stepSeconds) * 1_000 + (i % 3));
}

function targetSeries(job: string, instance: string, timesMs: readonly number[]): WrittenSeries[] {
  const series = (labels: Record<string, string>, valueAt: (seconds: number) => number): WrittenSeries => ({
    labels: { ...labels, instance, job },
    timesMs,
    values: timesMs.map((timeMs) => valueAt(Math.floor(timeMs / 1_000) - HISTORY_START)),
  });
  return [
    series({ __name__: 'queue_depth' }, (seconds) => 1 + (seconds % 17) / 4),
    series({ __name__: 'jobs_total', path: '/a"b', site: 'Zürich' }, (seconds) => seconds % 5_000),
    series({ __name__: 'extreme_value' }, (seconds) => EXTREMES[seconds % EXTREMES.length] as number),
  ];
}

/** Two hours of samples, which the release flushes to pages and trims from its log. */
export function flushedSeries(): WrittenSeries[] {
  const timesMs = scrapeTimes(HISTORY_START, 60, 121);
  const wideTimesMs = scrapeTimes(HISTORY_START, 12, 15);
  const wide = Array.from({ length: WIDE_SERIES }, (_, shard) => ({
    labels: { __name__: 'shard_ratio', instance: 'app-0:9100', job: IMPORTED_JOB, shard: String(shard) },
    timesMs: wideTimesMs,
    values: wideTimesMs.map((_timeMs, i) => Math.sqrt(shard * 12 + i)),
  }));
  return [...['app-0:9100', 'app-1:9100'].flatMap((id) => targetSeries(IMPORTED_JOB, id, timesMs)), ...wide];
}

/** The last samples before the `round`th stop: of series that have pages, and of a new target. */
export function loggedSeries(round: number): WrittenSeries[] {
  const timesMs = scrapeTimes(NOW + round * 3, 3, 1);
  return ['app-0:9100', `added-${round}:9100`].flatMap((id) => targetSeries(IMPORTED_JOB, id, timesMs));
}

export const BUFFERED_HOST = 'scraped';

/** The series in the agent's sample buffer. */
export function bufferedSeries(): WrittenSeries[] {
  return targetSeries(BUFFERED_JOB, `${BUFFERED_HOST}:9100`, scrapeTimes(NOW - 150, 10, 15));
}

/** An OTLP request, which also gives the release metric metadata to store. */
export function describedGauge(): object {
  const gauge = { dataPoints: [{ timeUnixNano: `${NOW - 30}000000000`, asDouble: 4_096 }] };
  const metrics = [{ name: 'cache.size', description: 'Size of the cache', unit: 'By', gauge }];
  const attributes = [{ key: 'service.name', value: { stringValue: 'shop' } }];
  return { resourceMetrics: [{ resource: { attributes }, scopeMetrics: [{ metrics }] }] };
}
