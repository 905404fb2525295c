/** Copies the samples or the series keys of some origins from a scan into their head. */
import type { SeriesKey } from '@ringwatch/metrics';
import type { SampleBuffer, Samples, TimeSpan } from '@ringwatch/series-index';
import { parseStoredKey } from '../../model/host-labels.ts';
import { labelsOfKey } from '../../model/key-labels.ts';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import { UP } from '../../model/up.ts';
import { scanRangeOf, type ScanRequest } from '../../port/scan-batch.ts';
import { alignValues, presentSamples, REPORTS_KEY, roundToMs, type Batch } from '../batch.ts';
import type { SourceContext } from '../source-context.ts';
import { scanTables } from '../windows/scan-tables.ts';
import { UNREPORTED_UP, type HostOrigin } from './host-origin.ts';

const SERIES_WORK = 300;
const SAMPLE_WORK = 5;
const NO_TIMES = new Float64Array(0);

export interface Load {
  readonly context: SourceContext;
  readonly span: TimeSpan;
  readonly nowMs: number;
  /** At least one. All are reports, or all are imported. */
  readonly origins: readonly HostOrigin[];
  readonly buffer: SampleBuffer;
  /** @throws {Fault} if the load must stop. */
  readonly onGrown: () => void;
}

export function loadSamples(load: Load): Promise<void> {
  return load.origins[0]?.target === undefined ? loadImported(load) : loadReports(load);
}

/** Includes the series that have only rollups, so that listings beyond the retention can use the index. */
export async function loadKeys(load: Load): Promise<void> {
  const { context } = load;
  const request = { ...requestOf(load), content: 'schemas', rollups: { use: 'labels' } } as const;
  const schemas = new Map<string, readonly SeriesKey[]>();
  const loaded = new Set<string>();
  for await (const batch of context.read('scan', request, request.hostIds)) {
    for (const { hash, keys } of batch.schemas) schemas.set(hash, keys.map(parseStoredKey));
    for (const { hostId, imported, schemas: used } of batch.hosts) {
      const origin = originOf(load, hostId);
      const { head } = origin;
      const untilMs = origin.indexedFromMs - 1;
      for (const key of imported?.keys ?? []) {
        head.observeEarlier(head.intern(origin, labelsOfKey(key)), untilMs);
        await context.checkpoint(SERIES_WORK);
      }
      for (const hash of used.filter((one) => !loaded.has(one + hostId))) {
        loaded.add(hash + hostId);
        const ids = (schemas.get(hash) ?? []).map((key) => origin.internReported(key));
        for (const id of [...ids, origin.upId]) head.observeEarlier(id, untilMs);
        await context.checkpoint(ids.length * SERIES_WORK);
      }
    }
    load.onGrown();
  }
}

async function loadImported(load: Load): Promise<void> {
  const { context } = load;
  const scan = { ...requestOf(load), content: 'samples', unit: 'ms' } as const;
  for await (const decoded of scanTables(context, scan)) {
    const origin = originOf(load, decoded.host.hostId);
    for (const series of decoded.series) {
      const pause = store(load, origin, origin.head.intern(origin, series.labels), series);
      if (pause !== undefined) await pause;
    }
    load.onGrown();
  }
}

async function loadReports(load: Load): Promise<void> {
  const scan = { ...requestOf(load), content: 'reports', unit: 's' } as const;
  let ofHost: Batch[] = [];
  for await (const batch of scanTables(load.context, scan)) {
    if (ofHost.length > 0 && batch.series[0]?.key === REPORTS_KEY) {
      await storeReports(load, ofHost);
      ofHost = [];
    }
    ofHost.push(batch);
  }
  if (ofHost.length > 0) await storeReports(load, ofHost);
}

/** @param batches all batches of one host. */
async function storeReports(load: Load, batches: readonly Batch[]): Promise<void> {
  const origin = originOf(load, (batches[0] as Batch).host.hostId);
  const [reports, ...all] = batches.flatMap(({ series }) => series) as [KeyedSeries, ...KeyedSeries[]];
  const timestamps = roundToMs(reports.timestamps);
  if (timestamps.some((timeMs, row) => timeMs / 1_000 !== reports.timestamps[row])) origin.isVerbatim = false;
  let ups: Float64Array = new Float64Array(timestamps.length).fill(UNREPORTED_UP);
  // An earlier load with a gap may have stored a report that loses its timestamp to a stored report.
  const retain = (id: number, kept: Float64Array): void =>
    origin.head.retain(id, Math.min(origin.completeFromMs, load.span.endMs + 1), kept, load.buffer);
  // Most keys are in the host's current schema, and need no lookup of their labels.
  const currentIds = new Map(origin.schema?.texts.map((key, column) => [key, origin.ids[column]]));
  const absent = new Set(origin.reportedIds.filter((id) => id !== origin.upId));
  for (const series of all) {
    const { key } = series;
    const values = alignValues(series, reports.timestamps);
    if (key === UP) {
      ups = values.map((value) => (Number.isNaN(value) ? UNREPORTED_UP : value));
      continue;
    }
    const id = currentIds.get(key) ?? origin.internReported(parseStoredKey(key));
    const samples = presentSamples(timestamps, values);
    if (absent.has(id)) retain(id, samples.timestamps);
    absent.delete(id);
    const pause = store(load, origin, id, samples);
    if (pause !== undefined) await pause;
  }
  for (const id of absent) retain(id, NO_TIMES);
  // The last of several reports within one millisecond decides `up`. Both series must keep the same rows.
  const isLast = (_: number, row: number): boolean => timestamps[row] !== timestamps[row + 1];
  const distinct = timestamps.filter(isLast);
  const intervals = reports.values.filter(isLast);
  const pauses = [
    store(load, origin, origin.upId, { timestamps: distinct, values: ups.filter(isLast) }),
    store(load, origin, origin.intervalId, { timestamps: distinct, values: intervals }),
  ];
  for (const pause of pauses) await pause;
  load.onGrown();
}

/** Leaves the complete part of the origin alone, because the scan may turn out to have a gap. */
function store(
  { context, buffer, nowMs }: Load,
  origin: HostOrigin,
  id: number,
  samples: Samples,
): Promise<void> | undefined {
  const { timestamps, values, stale } = samples;
  const count = timestamps.findLastIndex((timeMs) => timeMs < origin.completeFromMs) + 1;
  const end = origin.future?.omit(timestamps, count, nowMs) ?? count;
  for (let row = end; row < count; row++) origin.head.observe(id, timestamps[row] as number);
  const missing =
    end === timestamps.length
      ? samples
      : {
          timestamps: timestamps.subarray(0, end),
          values: values.subarray(0, end),
          stale: stale?.subarray(0, end),
        };
  origin.head.load(id, missing, buffer);
  return context.checkpoint(SERIES_WORK + end * SAMPLE_WORK);
}

function requestOf({ origins, span }: Load): Omit<ScanRequest, 'content'> {
  return {
    ...scanRangeOf(span),
    hostIds: origins.map(({ hostId }) => hostId),
    matchers: [],
    sources: origins[0]?.target === undefined ? 'samples' : undefined,
    ignoresExpiry: true,
    skipsLog: origins.every(({ hasWholeLog }) => hasWholeLog),
  };
}

function originOf({ origins }: Load, hostId: string): HostOrigin {
  return origins.find((origin) => origin.hostId === hostId) as HostOrigin;
}
