/**
 * Selects the agent's series under node exporter's names. While a host has a stored series of the metric,
 * its alias is absent. That is decided per sample, so a result does not depend on the range of its query.
 */
import {
  ALIASES_OFF_MATCHERS,
  findMovedTarget,
  MOUNT_METRIC,
  nameMatcher,
  UP_MATCHERS,
  type AliasSelector,
} from '../../model/alias-selector.ts';
import { bytesOfSeries, type KeyedSeries } from '../../model/rolled-series.ts';
import { createBatch, type Batch } from '../batch.ts';
import type { BatchStream, SeriesRequest, SourceRead } from '../source.ts';
import { withPlaceholders, withRollups } from './alias-rollups.ts';
import { MountDevices } from './mount-devices.ts';
import { intersectSpans, presenceOf, unionOf, withoutSpans, type Span } from './time-spans.ts';

/** A stored sample takes precedence for the default lookback. */
export const PRECEDENCE_MS = 300_000;
/** The series of about this many samples share their lookups. */
const BATCH_SAMPLES = 1_000_000;
/** A series counts as this many samples, besides its own. */
const SERIES_WORK = 100;
const SAMPLE_BYTES = 16;

interface OwnedSeries {
  readonly hostId: string;
  readonly series: KeyedSeries;
}

type AliasRead = SourceRead<SeriesRequest>;

export async function* selectAliases(read: AliasRead, selector: AliasSelector): BatchStream {
  const { rollups } = read.request;
  // Aliases are hidden sample by sample, so rollups must not replace stored samples.
  const request = { ...read.request, rollups: rollups && { use: rollups.use }, origin: undefined };
  let batch: OwnedSeries[] = [];
  let work = 0;
  for await (const part of readOwned(read, {
    ...request,
    matchers: selector.sourceMatchers,
    origin: 'reported',
  })) {
    for (const owned of part) {
      batch.push(owned);
      work += SERIES_WORK + bytesOfSeries(owned.series) / SAMPLE_BYTES;
    }
    if (work < BATCH_SAMPLES) continue;
    yield await translate(read, selector, request, batch);
    batch = [];
    work = 0;
  }
  if (batch.length > 0) yield await translate(read, selector, request, batch);
}

async function translate(
  read: AliasRead,
  selector: AliasSelector,
  request: SeriesRequest,
  batch: readonly OwnedSeries[],
): Promise<Batch[]> {
  const hostIds = [...new Set(batch.map(({ hostId }) => hostId))];
  const rollups = request.rollups && ({ use: 'present_over_time' } as const);
  // A lookup needs more than the newest sample, because a report may have arrived since the batch was read.
  const lookup = { ...request, hostIds, rollups, firstInstantMs: undefined };
  const hidden = await readHiddenSpans(read, selector, lookup);
  const devices = selector.needsDevice ? await readDevices(read, lookup, batch) : undefined;
  const { convert } = selector.alias;
  const aliases: Batch[] = [];
  for (const { hostId, series: source } of batch) {
    const series = withPlaceholders(source);
    const { timestamps } = series;
    const values = convert
      ? series.values.map((value, i) => convert(value, timestamps[i] as number))
      : series.values;
    const renamed = { labels: selector.labelsOf(series.labels), timestamps, values, stale: series.stale };
    const spans = hidden.get(hostId) ?? [];
    for (const alias of devices?.split(renamed, spans) ?? [withoutSpans(renamed, spans)])
      if (alias.values.length > 0 && selector.filter.matches(alias.labels))
        aliases.push(
          createBatch({ host: { hostId }, origin: 'alias', unit: 'ms' }, [
            { ...withRollups(alias, source, convert), key: source.key },
          ]),
        );
    const pause = read.context.checkpoint(SERIES_WORK + values.length + spans.length);
    if (pause !== undefined) await pause;
  }
  return aliases;
}

/** By host: the spans in which a stored series takes precedence, or the reports have no aliases. */
async function readHiddenSpans(
  read: AliasRead,
  selector: AliasSelector,
  request: SeriesRequest,
): Promise<Map<string, Span[]>> {
  const startMs = request.startMs - PRECEDENCE_MS;
  const steps = request.steps && { ...request.steps, widthMs: request.steps.widthMs + PRECEDENCE_MS };
  const widened = { ...request, startMs, steps, ignoresExpiry: true };
  const byHost = new Map<string, Span[]>();
  const byMovedTarget = new Map<string, Span[]>();
  const movedTo = new Set<string>();
  for await (const part of readOwned(read, { ...widened, matchers: selector.storedMatchers }))
    for (const { hostId, series } of part) {
      const target = findMovedTarget(series.labels, hostId);
      const spans = presenceOf(series, PRECEDENCE_MS);
      if (target === undefined) addSpans(byHost, hostId, spans);
      else {
        addSpans(byMovedTarget, target, spans);
        movedTo.add(hostId);
      }
    }

  const markers = { ...request, matchers: ALIASES_OFF_MATCHERS, ignoresExpiry: true };
  for await (const part of readOwned(read, { ...markers, origin: 'reported' }))
    for (const { hostId, series } of part) addSpans(byHost, hostId, presenceOf(series, 1));
  if (movedTo.size === 0) return byHost;

  const targets = { ...widened, hostIds: [...movedTo], matchers: UP_MATCHERS };
  for await (const part of readOwned(read, { ...targets, origin: 'imported' }))
    for (const { hostId, series } of part) {
      const stored = byMovedTarget.get(findMovedTarget(series.labels, hostId) ?? '') ?? [];
      addSpans(byHost, hostId, intersectSpans(stored, presenceOf(series, PRECEDENCE_MS)));
    }
  return byHost;
}

function addSpans(byKey: Map<string, Span[]>, key: string, spans: readonly Span[]): void {
  byKey.set(key, unionOf(byKey.get(key) ?? [], spans));
}

async function readDevices(
  read: AliasRead,
  request: SeriesRequest,
  batch: readonly OwnedSeries[],
): Promise<MountDevices> {
  const devices = new MountDevices(batch.map(({ series }) => series.labels));
  const startMs = batch.reduce(
    (least, { series }) =>
      Math.min(least, series.timestamps[0] ?? least, series.rolled?.rollups[0]?.firstMs ?? least),
    request.endMs,
  );
  for await (const part of readOwned(read, {
    ...request,
    startMs,
    matchers: [nameMatcher(MOUNT_METRIC)],
    origin: 'reported',
  }))
    for (const { series } of part) devices.add(withPlaceholders(series));
  return devices;
}

async function* readOwned(read: AliasRead, request: SeriesRequest): AsyncGenerator<OwnedSeries[]> {
  for await (const batches of read.selectWrapped(request))
    yield batches.flatMap((batch) => batch.series.map((series) => ({ hostId: batch.host.hostId, series })));
}
