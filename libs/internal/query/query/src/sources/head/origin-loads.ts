/** Copies the samples or the series keys of some origins from a scan into their head. */
import type { SeriesKey } from '@ringwatch/metrics';
import type { SampleBuffer, Samples, TimeSpan } from '@ringwatch/series-index';
import { parseStoredKey } from '../../model/host-labels.ts';
import { labelsOfKey } from '../../model/key-labels.ts';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import { scanRangeOf, type ScanRequest } from '../../port/scan-batch.ts';
import { alignValues, presentSamples, REPORTS_KEY, roundToMs } from '../batch.ts';
import type { SourceContext } from '../source-context.ts';
import { scanTables } from '../windows/scan-tables.ts';
import { TableBatch } from '../windows/table-batch.ts';
import type { HostOrigin } from './host-origin.ts';

const SERIES_WORK = 300;
const SAMPLE_WORK = 5;
const NO_SAMPLES = { timestamps: new Float64Array(0), values: new Float64Array(0) };

type Column = Omit<KeyedSeries, 'labels'>;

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
        for (const id of ids) head.observeEarlier(id, untilMs);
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
      store(load, origin, origin.head.intern(origin, series.labels), series);
      const pause = context.checkpoint(workOf(series));
      if (pause !== undefined) await pause;
    }
    load.onGrown();
  }
}

async function loadReports(load: Load): Promise<void> {
  const scan = { ...requestOf(load), content: 'reports', prefersTables: true, unit: 's' } as const;
  let host: HostLoad | undefined;
  for await (const batch of scanTables(load.context, scan)) {
    const all = batch instanceof TableBatch ? batch.borrowSeries() : batch.series;
    let work = 0;
    // A pause between the series of a table would let a query overwrite their values.
    for (const series of all) {
      if (series.key === REPORTS_KEY) {
        host?.finish();
        host = new HostLoad(load, originOf(load, batch.host.hostId), series);
      } else host?.add(series);
      work += workOf(series);
    }
    load.onGrown();
    await load.context.checkpoint(work);
  }
  host?.finish();
}

/** Stores the reports of one host, series by series. */
class HostLoad {
  readonly #timestamps: Float64Array;
  /** Most keys are in the host's current schema, and need no lookup of their labels. */
  readonly #currentIds: ReadonlyMap<string, number | undefined>;
  /** The series that the scan has not delivered so far. */
  readonly #absent: Set<number>;

  /** @param reports the series `REPORTS_KEY`. */
  constructor(
    private readonly load: Load,
    private readonly origin: HostOrigin,
    private readonly reports: Column,
  ) {
    this.#timestamps = roundToMs(reports.timestamps);
    if (this.#timestamps.some((timeMs, row) => timeMs / 1_000 !== reports.timestamps[row]))
      origin.isVerbatim = false;
    this.#currentIds = new Map(origin.schema?.texts.map((key, column) => [key, origin.ids[column]]));
    this.#absent = new Set(origin.reportedIds);
  }

  add(series: Column): void {
    const { load, origin } = this;
    const values = alignValues(series, this.reports.timestamps);
    const samples = presentSamples(this.#timestamps, values);
    if (samples.values.length === 0) return;
    const id = this.#currentIds.get(series.key) ?? origin.internReported(parseStoredKey(series.key));
    const isFirst = this.#absent.delete(id);
    if (isFirst) this.#restore(id, samples);
    else store(load, origin, id, samples);
  }

  finish(): void {
    for (const id of this.#absent) this.#restore(id, NO_SAMPLES);
    this.load.onGrown();
  }

  /** An earlier load with a gap may have stored a report that loses its timestamp to a stored report. */
  #restore(id: number, samples: Samples): void {
    const { load, origin } = this;
    const endMs = Math.min(origin.completeFromMs - 1, load.span.endMs);
    origin.head.restore(id, selectMissing(load, origin, id, samples), endMs, load.buffer);
  }
}

function workOf({ values }: Column): number {
  return SERIES_WORK + values.length * SAMPLE_WORK;
}

function store(load: Load, origin: HostOrigin, id: number, samples: Samples): void {
  origin.head.load(id, selectMissing(load, origin, id, samples), load.buffer);
}

/** Leaves the complete part of the origin alone, because the scan may turn out to have a gap. */
function selectMissing({ nowMs }: Load, origin: HostOrigin, id: number, samples: Samples): Samples {
  const { timestamps, values, stale } = samples;
  const count = timestamps.findLastIndex((timeMs) => timeMs < origin.completeFromMs) + 1;
  const end = origin.future?.omit(timestamps, count, nowMs) ?? count;
  for (let row = end; row < count; row++) origin.head.observe(id, timestamps[row] as number);
  if (end === timestamps.length) return samples;
  return {
    timestamps: timestamps.subarray(0, end),
    values: values.subarray(0, end),
    stale: stale?.subarray(0, end),
  };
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
