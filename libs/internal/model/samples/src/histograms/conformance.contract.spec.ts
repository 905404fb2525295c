/** Prometheus' test scripts again, with every loaded histogram split into parts and joined. */
import type { Series } from '@ringwatch/promql';
import { describe, expect, test } from 'vitest';
import { runScript } from '../../../../../promql/conformance/run-script.ts';
import { scriptFiles } from '../../../../../promql/conformance/script-files.ts';
import { HostSamples } from '../sample-batch.ts';
import { joinParts, type PartSeries } from './join-parts.ts';
import { parsePartKey } from './parts.ts';
import { splitHistogram } from './split-histogram.ts';

const ANCHOR = '';
const files = scriptFiles();

/** Returns the columns of the stored cells, by the name of their part. */
function split({ timestamps, values, histograms }: Series): PartSeries[] {
  const host = new HostSamples('host');
  for (const [i, timeMs] of timestamps.entries()) {
    const histogram = histograms?.[i];
    if (histogram === undefined) host.add('x', timeMs, values[i]!);
    else splitHistogram(host, 'x', timeMs, histogram);
  }
  const cellsByPart = new Map<string, number[]>();
  for (const [cell, key] of host.keys.entries()) {
    const part = parsePartKey(key)?.part ?? ANCHOR;
    const cells = cellsByPart.get(part) ?? [];
    cells.push(cell);
    cellsByPart.set(part, cells);
  }
  return Array.from(cellsByPart, ([part, cells]) => ({
    part,
    timestamps: Float64Array.from(cells, (cell) => host.timesMs[cell]!),
    values: Float64Array.from(cells, (cell) => host.values[cell]!),
  }));
}

function splitAndJoin(series: Series): Series {
  if (series.histograms === undefined) return series;
  const columns = split(series);
  const anchor = { ...columns.find(({ part }) => part === ANCHOR)!, stale: series.stale };
  const parts = columns.filter(({ part }) => part !== ANCHOR);
  const { tornMs, ...samples } = joinParts(anchor, parts);
  expect(tornMs).toEqual([]);
  return { labels: series.labels, ...samples };
}

describe("Prometheus' test scripts in PROMQL_CONFORMANCE_DIR, through parts", () => {
  // Without the variable, this test makes the suite count as skipped.
  test.runIf(process.env['PROMQL_CONFORMANCE_DIR'])('the scripts detect a lost gauge flag', async () => {
    const { text } = files.find(({ name }) => name.endsWith('native_histograms.test'))!;
    const outcomes = await runScript(text, (series) => ({
      ...series,
      histograms: splitAndJoin(series).histograms?.map((one) => one && { ...one, resetHint: 'unknown' }),
    }));
    expect(outcomes.find(({ status }) => status === 'failed')?.detail).toContain('warn annotations');
  });

  test.each(files)('each case of $name has the same outcome as without parts', async ({ text }) => {
    const outcomes = await runScript(text, splitAndJoin);
    expect(outcomes.filter(({ status }) => status === 'failed')).toEqual([]);
    expect(outcomes).toEqual(await runScript(text));
  });
});
