/**
 * The series that Prometheus would have stored for a history, by the rules of docs/guides/promql.md. It has
 * every sample and staleness marker, and knows neither tiers nor the order of arrival.
 */
import { SOURCE_BY_METRIC, SOURCE_COMPLETE_KEYS, type Labels } from '@ringwatch/metrics';
import { compileMatcher, formatLabels, MemorySource, parseSelector } from '@ringwatch/promql';
import { MINUTE_MS, type RangeMs } from '../../ageing/fleet-model.ts';
import type { HostEvent, HostReport } from './history.ts';

const DOWN_INTERVALS = 3;
const END_DELAY_MS_MIN = MINUTE_MS;
/** The spacing of `up` for a report without an interval, and the largest spacing. */
const SPACING_MS_MAX = MINUTE_MS;
const SPACING_MS_MIN = 1_000;

type Sample = readonly [timeMs: number, value: number | 'stale'];

interface ModelSeries {
  readonly labels: Labels;
  readonly samples: Sample[];
}

/** A report with the labels and the interval that apply to it. */
interface Resolved extends HostReport {
  readonly labels: Labels;
}

export class PlainModel {
  readonly #source = new MemorySource();
  readonly #aliases = new MemorySource();
  readonly #series = new Map<string, ModelSeries>();
  readonly #presentMs: number;

  constructor(events: readonly HostEvent[], presentMs: number) {
    this.#presentMs = presentMs;
    const sorted = events.toSorted((a, b) => a.timeMs - b.timeMs);
    for (const own of Map.groupBy(sorted, ({ hostId }) => hostId).values()) {
      const reports = resolve(own.filter((event) => event.kind === 'report'));
      const retirementsMs = own.filter(({ kind }) => kind === 'retirement').map(({ timeMs }) => timeMs);
      this.#addReported(reports);
      this.#addUp(reports, retirementsMs);
    }
    for (const { labels, samples } of this.#series.values()) {
      this.#source.add(labels, samples);
      if (labels['__name__'] === 'load1') this.#aliases.add({ ...labels, __name__: 'node_load1' }, samples);
    }
  }

  /** Only a selector that names an alias gets it. */
  sourceFor(expression: string): MemorySource {
    return expression.includes('node_') ? this.#aliases : this.#source;
  }

  /** Returns the times in the range at which a series ends, or `up` changes. */
  listEdges({ startMs, endMs }: RangeMs): number[] {
    const edgesMs = this.#series.values().flatMap(({ labels, samples }) => {
      const isUp = labels['__name__'] === 'up';
      const edges = samples.filter(([, value], i) =>
        isUp ? value !== samples[i - 1]?.[1] : value === 'stale',
      );
      return edges.map(([timeMs]) => timeMs);
    });
    return [...new Set(edgesMs.filter((timeMs) => startMs < timeMs && timeMs <= endMs))];
  }

  /** Returns the labels of the matching series that have a value in the range. */
  list(selector: string, { startMs, endMs }: RangeMs): Labels[] {
    const matchers = parseSelector(selector).map((one) => ({ ...one, test: compileMatcher(one) }));
    const isValue = ([timeMs, value]: Sample): boolean =>
      startMs <= timeMs && timeMs <= endMs && value !== 'stale';
    return this.#series
      .values()
      .filter(({ labels }) => matchers.every(({ name, test }) => test(labels[name] ?? '')))
      .filter(({ samples }) => samples.some(isValue))
      .map(({ labels }) => labels)
      .toArray();
  }

  #addReported(reports: readonly Resolved[]): void {
    const open = new Map<string, ModelSeries>();
    const end = (key: string, timeMs: number): void => {
      this.#add(open.get(key) as ModelSeries, timeMs, 'stale');
      open.delete(key);
    };
    for (const [i, report] of reports.entries()) {
      const { timeMs, metrics, intervalMs } = report;
      const isRelabelled = formatLabels(report.labels) !== formatLabels(reports[i - 1]?.labels ?? {});
      for (const [key, { labels }] of open) {
        const source = SOURCE_BY_METRIC.get(labels['__name__'] as string) ?? '';
        const hasExited = !(key in metrics) && metrics[SOURCE_COMPLETE_KEYS.get(source) ?? ''] === 1;
        if (isRelabelled || hasExited) end(key, timeMs);
      }
      for (const [key, value] of Object.entries(metrics)) {
        const series = open.getOrInsertComputed(key, () => this.#seriesOf(report, key));
        this.#add(series, timeMs, value);
      }
      const silentMs = timeMs + Math.max(DOWN_INTERVALS * (intervalMs ?? Infinity), END_DELAY_MS_MIN);
      if (silentMs < (reports[i + 1]?.timeMs ?? Infinity)) for (const key of open.keys()) end(key, silentMs);
    }
  }

  #addUp(reports: readonly Resolved[], retirementsMs: readonly number[]): void {
    let previous: ModelSeries | undefined;
    /** The next sample of an uninterrupted run. */
    let dueMs: number | undefined;
    for (const [i, report] of reports.entries()) {
      const { timeMs, intervalMs = SPACING_MS_MAX } = report;
      const spacingMs = Math.min(Math.max(intervalMs, SPACING_MS_MIN), SPACING_MS_MAX);
      const series = this.#seriesOf(report, 'up');
      const nextMs = reports[i + 1]?.timeMs ?? Infinity;
      const downMs = timeMs + DOWN_INTERVALS * intervalMs;
      const isLone = report.intervalMs === undefined;
      // A return within three intervals undoes a retirement.
      const retiredMs = nextMs > downMs ? retirementsMs.find((atMs) => atMs > timeMs) : undefined;
      const endMs = Math.min(retiredMs ?? Infinity, isLone ? downMs : Infinity);
      const untilMs = Math.min(nextMs, endMs, this.#presentMs + 1);
      dueMs ??= timeMs;
      if (previous !== undefined && previous !== series) {
        this.#add(previous, timeMs, 'stale');
        if (dueMs > timeMs) this.#add(series, timeMs, 1);
      }
      for (; dueMs < Math.min(downMs, untilMs); dueMs += spacingMs) this.#add(series, dueMs, 1);
      for (let atMs = downMs; atMs < untilMs; atMs += spacingMs) this.#add(series, atMs, 0);
      if (endMs < nextMs) this.#add(series, endMs, 'stale');
      previous = endMs < nextMs ? undefined : series;
      if (Math.min(downMs, endMs) < nextMs) dueMs = undefined;
    }
  }

  #seriesOf({ hostId, labels: hostLabels }: Resolved, key: string): ModelSeries {
    const own = Object.fromEntries(parseSelector(key).map(({ name, value }) => [name, value]));
    const labels = { ...own, ...hostLabels, instance: hostId, job: 'ringwatch' };
    return this.#series.getOrInsert(formatLabels(labels), { labels, samples: [] });
  }

  #add({ samples }: ModelSeries, timeMs: number, value: Sample[1]): void {
    if (timeMs <= this.#presentMs) samples.push([timeMs, value]);
  }
}

/** A host that states no interval either keeps one pace, or reports once. */
function resolve(reports: readonly HostReport[]): Resolved[] {
  const gapsMs = reports.slice(1).map(({ timeMs }, i) => timeMs - (reports[i] as HostReport).timeMs);
  const learnedMs = gapsMs.find((gapMs, i) => gapMs === gapsMs[i + 1] && gapMs === gapsMs[i + 2]);
  let labels = reports.find((report) => report.labels !== undefined)?.labels ?? {};
  return reports.map((report) => {
    labels = report.labels ?? labels;
    return { ...report, labels, intervalMs: report.intervalMs ?? learnedMs };
  });
}
