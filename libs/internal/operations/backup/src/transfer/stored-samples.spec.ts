import type { QueryResult } from '@ringwatch/broker-client';
import type { QueryRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import type { SampleLine } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import type { ExportSelection } from './host-export.ts';
import { StoredSamples } from './stored-samples.ts';

const DAY_MS = 86_400_000;
/** Sparse samples, and then a burst that exceeds the limit of one query. */
const TIMES = [5, 600_004, 600_005, DAY_MS, ...Array.from({ length: 50 }, (_, i) => 3 * DAY_MS + i * 500)];
const KEYS = ['{"a.b",x="1"}', '{"a.b",x="2"}', 'c'];
const QUERY_SAMPLES_MAX = 10;

function respond({ kind, startMs = 0, endMs = 0 }: Partial<QueryRequest>): unknown {
  if (kind === 'sample_hosts')
    return ['db', 'web'].map((hostId) => ({ hostId, firstMs: TIMES[0], lastMs: TIMES.at(-1) }));
  const timestampsMs = TIMES.filter((timeMs) => timeMs >= startMs && timeMs <= endMs);
  if (timestampsMs.length > QUERY_SAMPLES_MAX) throw new Fault('out_of_range', 'too many samples');
  return KEYS.map((series) => ({ version: 1, series, timestampsMs, values: timestampsMs }));
}

async function read(wanted: Partial<ExportSelection>, data = respond, why?: string) {
  const requests: Partial<QueryRequest>[] = [];
  const query = async (request: Partial<QueryRequest>): Promise<QueryResult> => {
    requests.push(request);
    const json = data(request);
    const missing = why === undefined || request.kind !== 'samples' ? [] : [{ what: 'history', why }];
    const completeness = { partial: missing.length > 0, missing, stalenessMs: 0 };
    return { pieces: [], warnings: [], infos: [], completeness, json: () => json };
  };
  const selection = { hosts: 'web', from: 0, to: 1e11, metrics: [], ...wanted };
  const stored = new StoredSamples({ query }, selection, () => undefined);
  const times: Record<string, number[]> = {};
  for await (const page of stored.lines())
    for (const { series, timestampsMs } of page.map((line) => JSON.parse(line) as SampleLine))
      (times[series] ??= []).push(...timestampsMs);
  return { stored, times, requests };
}

test('every sample is read once, although slices grow and shrink', async () => {
  const { stored, times, requests } = await read({});
  expect(times).toEqual(Object.fromEntries(KEYS.map((key) => [key, TIMES])));
  expect(stored.samples).toBe(KEYS.length * TIMES.length);
  expect(new Set(requests.slice(1).map(({ name }) => name))).toEqual(new Set(['web']));
  expect(requests.length).toBeLessThan(100);
});

test('the range excludes its end, and metrics select series by name and labels', async () => {
  const { times, requests } = await read({ from: 1, to: DAY_MS / 1_000, metrics: ['a.b{x="2"}'] });
  expect(times).toEqual({ '{"a.b",x="2"}': [600_004, 600_005] });
  expect(requests[1]?.selectors).toEqual([String.raw`{__name__=~"a\\.b"}`]);
});

test('a gap is listed once per host', async () => {
  const { stored } = await read({ hosts: '*' }, respond, 'no disk');
  expect(stored.gaps.listed).toEqual(['db lacks history: no disk', 'web lacks history: no disk']);
});

test('a limit that even the shortest slice exceeds is an error', async () => {
  const full = (request: Partial<QueryRequest>): unknown =>
    respond(request.kind === 'samples' ? { ...request, startMs: 0, endMs: Infinity } : request);
  await expect(read({}, full)).rejects.toThrow('too many samples');
});
