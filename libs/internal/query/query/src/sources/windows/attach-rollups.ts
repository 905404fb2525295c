/** Decodes the rollups that a scan has returned for a host, and attaches them to its series. */
import { isCounter } from '@ringwatch/metrics';
import type { Labels } from '@ringwatch/promql';
import { HOUR_MS, mergeRollups, RollupPage, type Rollup } from '@ringwatch/samples';
import { estimateFirstValues, readHour, type KeyedSeries } from '../../model/rolled-series.ts';
import { ROW_CELLS, type RollupPart } from '../../model/rollup-request.ts';
import type { ScanRequest } from '../../port/scan-batch.ts';
import type { Batch } from '../batch.ts';
import type { SourceContext } from '../source-context.ts';

/** The work that decoding a rollup counts as, in samples. */
const ROLLUP_WORK = 30;

const NO_SAMPLES = new Float64Array(0);

export interface AttachOptions extends Pick<ScanRequest, 'rollups'> {
  /** All of one kind. */
  readonly parts: readonly RollupPart[];
  /** Returns undefined for a series that is not selected. */
  readonly labelsOf: (key: string) => Labels | undefined;
}

type Decode = () => Rollup[];

/**
 * Yields the series of `batches`, and between them, in the order of the keys, those that have only rollups.
 */
export async function* attachRollups(
  context: SourceContext,
  batches: AsyncIterable<Batch>,
  options: AttachOptions,
): AsyncGenerator<KeyedSeries> {
  const { parts, labelsOf } = options;
  const decoders = await indexParts(context, parts);
  const expired = parts[0]?.expired ?? [];
  const attach = async (series: KeyedSeries): Promise<KeyedSeries> => {
    const rollups = decodeSeries(decoders.get(series.key) ?? []);
    decoders.delete(series.key);
    if (rollups.length === 0) return series;
    if (parts[0]?.isImported === false && !isCounter(series.key))
      estimateFirstValues(rollups, options.rollups?.use ?? 'instant');
    context.countSamples(rollups.length);
    await context.checkpoint(rollups.length * ROLLUP_WORK);
    return { ...series, rolled: { rollups, expired } };
  };
  const descending = [...decoders.keys()].sort().reverse();
  async function* seriesBefore(bound: string | undefined): AsyncGenerator<KeyedSeries> {
    while (descending.length > 0) {
      if (bound !== undefined && (descending.at(-1) as string) >= bound) return;
      const key = descending.pop() as string;
      const labels = decoders.has(key) ? labelsOf(key) : undefined;
      const series = labels && (await attach({ key, labels, timestamps: NO_SAMPLES, values: NO_SAMPLES }));
      if (series?.rolled !== undefined) yield series;
    }
  }
  for await (const batch of batches) {
    for (const series of batch.series) {
      yield* seriesBefore(series.key);
      yield await attach(series);
    }
  }
  yield* seriesBefore(undefined);
}

/** The parts are in time order, unless they come from several stores. */
function decodeSeries(decoders: readonly Decode[]): Rollup[] {
  const rollups: Rollup[] = [];
  for (const decode of decoders) rollups.push(...decode());
  const isOrdered = rollups.every(({ firstMs }, i) => i === 0 || (rollups[i - 1] as Rollup).lastMs < firstMs);
  return isOrdered ? rollups : mergeRollups(rollups, []);
}

async function indexParts(
  context: SourceContext,
  parts: readonly RollupPart[],
): Promise<Map<string, Decode[]>> {
  const byKey = new Map<string, Decode[]>();
  for (const part of parts) {
    const decoders = part.isImported ? pageDecoders(part) : summaryDecoders(part);
    for (const [position, key] of part.keys.entries()) {
      byKey.getOrInsert(key, []).push(decoders[position] as Decode);
    }
    await context.checkpoint(part.keys.length * ROLLUP_WORK);
  }
  return byKey;
}

function pageDecoders({ keys, page: bytes, hours }: RollupPart & { isImported: true }): Decode[] {
  const page = new RollupPage(bytes);
  const counts = ({ firstMs }: Rollup): boolean =>
    (hours & (1 << Math.floor((firstMs - page.dayMs) / HOUR_MS))) !== 0;
  return keys.map((_, column) => () => page.rollupsOf(column).filter(counts));
}

function summaryDecoders({ keys, cells }: RollupPart & { isImported: false }): Decode[] {
  const rows = keys.map((): number[] => []);
  for (let at = 0; at < cells.length; at += ROW_CELLS) rows[cells[at] as number]?.push(at);
  return keys.map((key, position) => {
    const ofCounter = isCounter(key);
    return () =>
      (rows[position] as number[]).map((at) => readHour(cells[at + 1] as number, cells, at + 2, ofCounter));
  });
}
