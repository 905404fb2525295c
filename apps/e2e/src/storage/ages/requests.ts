/** The requests that every age must answer alike. */
import { randomBelow, type Random } from '@ringwatch/kernel';
import { IS_FULL } from '../../../../../tools/services/seeds.mjs';
import { floorTo, HOUR_MS, MINUTE_MS, type RangeMs } from '../../ageing/fleet-model.ts';
import { FIRST, SECOND } from './history.ts';
import type { PlainModel } from './plain-model.ts';
import { pick } from './seeded-hosts.ts';

export interface Query extends RangeMs {
  readonly kind: 'query' | 'query_range';
  readonly expression: string;
  readonly stepMs: number;
}

export interface Listing extends RangeMs {
  readonly kind: 'series' | 'label_values';
  readonly selectors: [string];
  /** The label of `label_values`. */
  readonly name: string;
}

export type AgedRequest = Query | Listing;

const OF_UP = [
  'up',
  'up{env="production"}',
  'sum by (env) (up{zone!="a"})',
  'count_over_time(up[3m])',
  'avg by (env) (avg_over_time(up[10m:1m]))',
];
const OF_SAMPLES = [
  'load1',
  'load1{env="production"}',
  'load1{env!="production"}',
  'timestamp(load1{env=~"stag.*|test"})',
  'load1{zone=""}',
  'sum by (env, zone) (load1)',
  'node_load1{env!~"t.*"}',
  'sum by (env) (max_over_time(node_load1[2m]))',
  'program_resident_bytes',
  'sum by (env) (program_resident_bytes{zone="a"})',
  'count by (__name__, env) ({instance=~"steady|sparse"})',
  'max_over_time(sum(program_resident_bytes{instance!="swapped"})[3m:20s])',
  'rate(requests_total[3m])',
  'sum by (env) (increase(requests_total{zone!="b"}[10m]))',
  'sum_over_time(load1{env=~"p.*"}[1m])',
  'count_over_time(program_resident_bytes[5m])',
  'last_over_time(load1[4m])',
];
/** Only steps of whole minutes read minute rollups. The last step exceeds the lookback. */
const STEPS_MS = [13_700, MINUTE_MS, 7 * MINUTE_MS];
const SELECTORS = ['load1', 'up', '{__name__=~"load1|up",env="staging"}', 'requests_total{zone!="a"}'];

/** Returns requests that need only the episode's data. The model places instant queries on edges. */
export function listRequestsWithin(episode: RangeMs, model: PlainModel, random: Random): AgedRequest[] {
  const edgesMs = model.listEdges(episode);
  const queries = [...OF_UP, ...OF_SAMPLES].flatMap((expression, i): Query[] => {
    const edgeMs = pick(random, edgesMs);
    // In `npm test`, the expressions take turns with the steps.
    const stepsMs = STEPS_MS.filter((_, n) => IS_FULL || n === i % STEPS_MS.length);
    const ranges = stepsMs.map((stepMs) => toRangeQuery(expression, episode, stepMs));
    return [...ranges, toInstantQuery(expression, edgeMs - randomBelow(random, 2))];
  });
  return [...queries, toInstantQuery('load1[10m]', pick(random, edgesMs)), ...listListings(episode)];
}

/** Returns requests about the days between the episodes. */
export function listRequestsAcross(): Query[] {
  const whole = { startMs: FIRST.startMs, endMs: SECOND.endMs };
  const after = { startMs: FIRST.endMs - 2 * MINUTE_MS, endMs: FIRST.endMs + 10 * MINUTE_MS };
  return [
    ...['up', 'load1', 'program_resident_bytes'].map((text) => toRangeQuery(text, after, 20_000)),
    ...['up', 'sum by (env) (load1)'].map((text) => toRangeQuery(text, whole, 20 * MINUTE_MS)),
    ...['avg_over_time(up[4d:1m])', 'sum by (env) (increase(requests_total[4d]))'].map((text) =>
      toInstantQuery(text, SECOND.endMs),
    ),
  ];
}

/** Returns the queries that rollups answer exactly: those of `up`, and totals of whole hours by host. */
export function listExactAfterExpiry(requests: readonly AgedRequest[]): AgedRequest[] {
  const ofUp = requests.filter((one) => 'expression' in one && /\bup\b/.test(one.expression));
  const totals = [FIRST, SECOND].flatMap(({ endMs }) =>
    ['sum by (instance) (count_over_time(load1[2h]))', 'max by (instance) (max_over_time(load1[2h]))'].map(
      (text) => toInstantQuery(text, floorTo(endMs, HOUR_MS) + HOUR_MS),
    ),
  );
  return [...ofUp, ...totals];
}

/** Returns the queries whose series rollups place to within an hour. */
export function listCoarseAfterExpiry(): Query[] {
  return [FIRST, SECOND].flatMap(({ startMs, endMs }) =>
    ['load1', 'node_load1{env!="staging"}', 'count by (instance, program) (program_resident_bytes)'].map(
      (text) => toRangeQuery(text, { startMs: startMs - 2 * HOUR_MS, endMs: endMs + 2 * HOUR_MS }, 5_000),
    ),
  );
}

export function toInstantQuery(expression: string, timeMs: number): Query {
  return { kind: 'query', expression, startMs: timeMs, endMs: timeMs, stepMs: 0 };
}

function toRangeQuery(expression: string, { startMs, endMs }: RangeMs, stepMs: number): Query {
  return { kind: 'query_range', expression, startMs, endMs, stepMs };
}

/** A listing is exact only for whole chunks, so it covers its episode, and no series that come and go. */
function listListings(episode: RangeMs): Listing[] {
  return SELECTORS.flatMap((selector): Listing[] => [
    { ...episode, kind: 'series', selectors: [selector], name: '' },
    { ...episode, kind: 'label_values', selectors: [selector], name: 'env' },
    { ...episode, kind: 'label_values', selectors: [selector], name: 'instance' },
  ]);
}
