/** The requests of the differential test. */
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { ApiRequest } from './api-client.ts';
import { EMPTY, expressionsAt, INSTANT_ONLY, INVALID } from './expressions.ts';
import { FLEET_SECONDS } from './seeded-fleet.ts';

export interface DifferentialRequests {
  /** An instant query and a range query for each expression; at least one of the two returns data. */
  readonly pairs: readonly (readonly [ApiRequest, ApiRequest])[];
  /** Every request that reads data: the pairs, further queries, and the listings. */
  readonly reads: readonly ApiRequest[];
  readonly formats: readonly ApiRequest[];
  readonly invalid: readonly ApiRequest[];
}

/** Multiples of 15 s hit samples exactly, and the longest steps skip whole windows of the store. */
const STEPS = [60, 75, 97.5, 120, 181.001, 300];
const SELECTOR_SETS = [
  ['load1'],
  ['{role="db"}'],
  ['{mode="idle",instance=~"web.*"}'],
  ['queue_length', 'build_info{zone="us"}', '{queue="q1"}'],
  ['{"température °C"}', 'probe_success', 'path_info'],
  ['{__name__!=""}'],
  ['unknown'],
];
const LABEL_NAMES = [
  '__name__',
  'instance',
  'job',
  'role',
  'queue',
  'le',
  'exported_role',
  'U__if_2e_name',
  'none',
];

/** @param start the time of the first report, in Unix seconds. */
export function differentialRequests(seed: number, start: number): DifferentialRequests {
  const random = new SeededRandom(seed);
  const end = start + FLEET_SECONDS;
  const instant = (query: string, time: number): ApiRequest => ({ path: 'query', params: { query, time } });
  const range = (query: string, step: number, from = start, to = end + 400): ApiRequest => {
    return { path: 'query_range', method: 'POST', params: { query, start: from, end: to, step } };
  };
  const expressions = expressionsAt(start + 3_000);
  const pairs = expressions.map((query, i) => {
    const time = start + 15 * randomBelow(random, FLEET_SECONDS / 15) + (i % 2) * 7.123;
    const step = STEPS[randomBelow(random, STEPS.length)] as number;
    const from = start + 15 * randomBelow(random, 20) - (query.includes('start()') ? 0 : 150);
    return [
      instant(query, time),
      range(query, step, from, end + (query.includes('end()') ? 0 : 400)),
    ] as const;
  });
  const further: ApiRequest[] = [
    ...INSTANT_ONLY.map((query) => instant(query, end)),
    ...EMPTY.flatMap((query) => [instant(query, end), range(query, 60)]),
    ...[5, 1_300, 4_000].flatMap((step) => [range('load1', step), range('rate(requests_total[1m])', step)]),
    ...[1_499.999, 1_500].map((second) => instant('load1 offset 1ms', start + second)),
    {
      path: 'query',
      params: { query: 'sparse', time: new Date(end * 1_000).toISOString(), lookback_delta: '20m' },
    },
    { path: 'query_range', params: { query: 'load1', start, end, step: '5m', lookback_delta: 12, limit: 6 } },
  ];
  const queries = [...expressions, ...INSTANT_ONLY, ...EMPTY];
  return {
    pairs,
    reads: [...pairs.flat(), ...further, ...listings(start, end)],
    formats: ['format_query', 'parse_query'].flatMap((path) =>
      queries.map((query) => ({ path, params: { query } })),
    ),
    invalid: [
      ...INVALID.flatMap((query) => [instant(query, start + 3_000), range(query, 60)]),
      ...INSTANT_ONLY.map((query) => range(query, 60)),
      ...invalidParameters(start, end),
    ],
  };
}

/** Both servers list series by chunk, so only ranges with all or none of the data have one right response. */
function listings(start: number, end: number): ApiRequest[] {
  const matches = [[], ...SELECTOR_SETS].map((selectors) => ({ 'match[]': selectors, start, end }));
  const before = { 'match[]': ['load1'], start: start - 86_400, end: start - 43_200 };
  return [...matches, before].flatMap((params) => [
    { path: 'labels', params },
    ...LABEL_NAMES.map((name) => ({ path: `label/${name}/values`, params })),
    ...(params['match[]'].length > 0 ? [{ path: 'series', params }] : []),
  ]);
}

function invalidParameters(start: number, end: number): ApiRequest[] {
  const changes: ApiRequest['params'][] = [
    { query: '' },
    { start: 'yesterday' },
    { end: '' },
    { end: start - 1 },
    { step: 0 },
    { step: -1 },
    { step: 'often' },
    { timeout: 'soon' },
    { limit: -1 },
    { lookback_delta: 'long' },
  ];
  return [
    ...changes.map((change) => ({
      path: 'query_range',
      params: { query: 'load1', start, end, step: 60, ...change },
    })),
    { path: 'query' },
    { path: 'query', params: { query: 'load1', time: '2026-13-01T00:00:00Z' } },
    { path: 'format_query', params: { query: 'sum(' } },
    { path: 'series' },
    { path: 'series', params: { 'match[]': 'sum(load1)' } },
    { path: 'series', params: { 'match[]': '{role=~".*"}' } },
    { path: 'labels', params: { 'match[]': 'load1{' } },
    { path: 'labels', params: { start: 'yesterday' } },
    { path: 'label/role/values', params: { limit: 'many' } },
  ];
}
