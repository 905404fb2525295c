/** Assertions that a running system holds a fixture's data of cluster version 11. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BrokerQueries } from '@ringwatch/broker-client';
import { expect, vi } from 'vitest';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import type { ResultSeries } from '../prometheus/compare-responses.ts';
import { countObservations, type BucketRun, type PlainHistogram } from '../prometheus/native-histograms.ts';
import type { Fixture, FixtureId } from './fixture.ts';
import { NOW } from './fixture-reports.ts';
import { UNSAVED_SETTING } from './launcher-records.ts';
import { historyOf, WAIT } from './read-back.ts';
import * as series from './version-11-series.ts';
import { explain, readsMinuteBlocks, reduceMinutes, type ExplainedResult } from './version-11-state.ts';
import { storedPoints, writtenPoints } from './version-7-read-back.ts';

type Bucket = [lower: number, upper: number, count: number];

/** An irrational bound may differ in its last digits. */
const BOUND_DIGITS = 12;

/** A broker returns exactly the histograms and the deltas of a batch. */
export async function expectBatch(broker: BrokerQueries, batch: series.Batch): Promise<void> {
  const lastMs = Math.max(...batch.timesMs);
  for (const { labels, histograms, staleAtMs } of series.histogramSeries(batch)) {
    const selector = `${labels['__name__']}{job="${batch.job}"}`;
    const { result } = await queryComplete(broker, `${selector}[1h]`, lastMs + 1_000);
    expect(result.map(({ metric }) => metric)).toEqual([labels]);
    expect(result.flatMap(returnedHistograms)).toEqual(histograms.map(expectedHistogram));
    // Only this warning reveals the stored gauge flag.
    const { warnings } = await explain(broker, `rate(${selector}[1h])`, lastMs);
    const isGauge = histograms[0]?.isGauge ?? false;
    expect(warnings).toEqual(isGauge ? [expect.stringContaining('not a counter')] : []);
    if (staleAtMs === undefined) continue;
    expect((await queryComplete(broker, selector, staleAtMs - 1)).result).toHaveLength(1);
    expect((await queryComplete(broker, selector, staleAtMs)).result).toEqual([]);
  }
  const deltas = series.deltaSeries(batch);
  const selector = `orders_total{job="${batch.job}"}`;
  expect(await storedPoints(broker, selector, lastMs)).toEqual(writtenPoints([deltas]));
  const increase = await queryComplete(broker, `increase(${selector}[1h])`, lastMs);
  expect(listValues(increase)).toEqual([sum(deltas.values)]);
}

/** A raw block serves the old histograms, and a minute block serves whole minutes of the frequent reports. */
export async function expectBlocks(broker: BrokerQueries, store: FixtureId['store']): Promise<void> {
  const { BLOCK_BATCH, BLOCK_RANGE, FREQUENT_HOST } = series;
  const selector = `payload_bytes{job="${BLOCK_BATCH.job}"}[10m]`;
  const { tiers } = await queryComplete(broker, selector, BLOCK_RANGE.end * 1_000);
  expect(tiers.blocks).toBeGreaterThan(0);
  const reports = series.frequentReports();
  expect(await vi.waitUntil(() => historyOf(broker, FREQUENT_HOST, BLOCK_RANGE), WAIT)).toEqual(reports);
  for (const minutes of [3, 10]) {
    const inRange = reports.filter(({ timestamp }) => timestamp > BLOCK_RANGE.end - minutes * 60);
    const values = inRange.map(({ metrics }) => metrics['inlet_celsius'] as number);
    const expected = {
      min_over_time: Math.min(...values),
      max_over_time: Math.max(...values),
      sum_over_time: sum(values),
      count_over_time: values.length,
    };
    for (const [name, value] of Object.entries(expected)) {
      const reduced = await reduceMinutes(broker, name, minutes);
      expect({ [name]: listValues(reduced) }).toEqual({ [name]: [value] });
      if (readsMinuteBlocks(store)) expect(reduced.tiers.rollupMinutes).toBeGreaterThan(0);
    }
  }
}

/** The settings are stored, and those of ingest apply to new points. */
export async function expectSettings(system: Launched, broker: BrokerQueries): Promise<void> {
  const document = await request(`${system.configSync}/api/v1/config/brokers/settings`);
  expect(document).toMatchObject({ value: series.SETTINGS });
  const timeMs = NOW * 1_000;
  const startMs = timeMs - 5_000;
  const point = { timeUnixNano: `${timeMs}000000` };
  const attributes = [{ key: 'job', value: { stringValue: 'replaced' } }];
  const counted = { ...point, startTimeUnixNano: `${startMs}000000`, asInt: 3, attributes };
  const histogram = (name: string, scale: number, count: number): object => {
    const positive = { bucketCounts: Array.from({ length: count }, () => 1) };
    const dataPoints = [{ ...point, scale, count, positive }];
    return { name, exponentialHistogram: { aggregationTemporality: 2, dataPoints } };
  };
  const { histogramSchemaMax, histogramBucketsMax } = series.SETTINGS;
  const metrics = [
    { name: 'starts', sum: { aggregationTemporality: 2, isMonotonic: true, dataPoints: [counted] } },
    histogram('fine', histogramSchemaMax + 1, 1),
    histogram('wide', histogramSchemaMax, 2 * histogramBucketsMax),
  ];
  await request(`${system.broker}/v1/metrics`, 'POST', series.otlpExport('upgraded', metrics));
  const points = await storedPoints(broker, 'starts_total{exported_job="replaced"}');
  expect(Object.values(points).flat()).toEqual([
    [startMs, 0],
    [timeMs, 3],
  ]);
  const bucketsOf = async (name: string): Promise<Bucket[]> => {
    const { result } = await queryComplete(broker, `${name}{job="upgraded"}[1m]`, timeMs);
    return result.flatMap(returnedHistograms).flatMap(({ buckets }) => buckets);
  };
  expect(await bucketsOf('fine')).toEqual([[1, round(2 ** (2 ** -histogramSchemaMax)), 1]]);
  expect(await bucketsOf('wide')).toHaveLength(histogramBucketsMax);
}

/** The launcher has read the record of the last start, and has replaced that of a killed launcher. */
export function expectLauncherRecords(system: Launched, { data }: Fixture): Promise<void> {
  return vi.waitFor(() => {
    expect(system.output()).toContain(`an earlier start had --${UNSAVED_SETTING},`);
    const running: unknown = JSON.parse(readFileSync(join(data, 'running.json'), 'utf8'));
    expect(running).toMatchObject({ configSync: system.configSync });
  }, WAIT);
}

/** Returns the first response that claims to be complete. */
function queryComplete(broker: BrokerQueries, expression: string, timeMs: number): Promise<ExplainedResult> {
  return vi.waitFor(async () => {
    const response = await explain(broker, expression, timeMs);
    expect(response.warnings).toEqual([]);
    return response;
  }, WAIT);
}

function returnedHistograms({ histograms = [] }: ResultSeries) {
  return histograms.map(([seconds, histogram]) => ({
    timeMs: Math.round(seconds * 1_000),
    count: Number(histogram.count),
    sum: Number(histogram.sum),
    buckets: (histogram.buckets ?? []).map(([, lower, upper, count]): Bucket => [
      round(parseBound(lower)),
      round(parseBound(upper)),
      Number(count),
    ]),
  }));
}

/** A response lists the buckets that are not empty, in ascending order. */
function expectedHistogram(histogram: PlainHistogram): object {
  const { timeMs, schema, positive, negative, zero, customBounds } = histogram;
  const upperBound = (index: number): number => {
    if (customBounds === undefined) return round(2 ** (index * 2 ** -schema));
    return index < 0 ? -Infinity : (customBounds[index] ?? Infinity);
  };
  const bucketsOf = ({ firstIndex, counts }: BucketRun): Bucket[] =>
    counts.map((count, i) => [upperBound(firstIndex + i - 1), upperBound(firstIndex + i), count]);
  const mirrored = negative === undefined ? [] : bucketsOf(negative).toReversed();
  const buckets = mirrored.map(([lower, upper, count]): Bucket => [-upper, -lower, count]);
  if (zero !== undefined) buckets.push([-zero.threshold, zero.threshold, zero.count]);
  buckets.push(...bucketsOf(positive));
  const filled = buckets.filter(([, , count]) => count > 0);
  return { timeMs, count: countObservations(histogram), sum: histogram.sum, buckets: filled };
}

function parseBound(text: number | string | undefined): number {
  return Number(String(text).replace('Inf', 'Infinity'));
}

function round(bound: number): number {
  return Number(bound.toPrecision(BOUND_DIGITS));
}

function listValues({ result }: ExplainedResult): number[] {
  return result.map(({ value }) => Number(value?.[1]));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
