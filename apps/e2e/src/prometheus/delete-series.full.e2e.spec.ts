/** The same samples and the same deletions go to ringwatch and to a real Prometheus. */
// @module-tag prometheus
// @module-tag redis
import { stopAll } from '@ringwatch/testing';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { startPrometheus, startRedis } from '../../../../tools/services/index.mjs';
import { describeRequest, formOf, sendAll, type ApiRequest, type ApiResponse } from './api-client.ts';
import { findDifference } from './compare-responses.ts';
import { QuerySystem } from './query-system.ts';
import { programs, programsNote, required } from './reference-programs.ts';
import { encodeWriteRequest, remoteWrite } from './remote-write.ts';

const END = Math.floor(Date.now() / 1_000) - 60;
const START = END - 3_000;
const RANGE = { start: START, end: END + 30, step: 15 };
const READS: ApiRequest[] = [
  ...['{job="shop"}', 'rate(hits_total[2m])', 'sum by (instance) (count_over_time(queue[10m]))'].map(
    (query) => ({
      path: 'query_range',
      params: { query, ...RANGE },
    }),
  ),
  { path: 'query', params: { query: '{job="shop"}[1h]', time: END + 30 } },
];
const DELETIONS: [method: string, params: NonNullable<ApiRequest['params']>, status: number][] = [
  ['POST', { 'match[]': 'hits_total{user="u0"}' }, 204],
  [
    'PUT',
    {
      'match[]': ['queue{instance="h1:80"}', '{user=~"u[12]", instance!="h2:80"}'],
      start: START + 600,
      end: START + 900,
    },
    204,
  ],
  ['POST', { 'match[]': '{instance="h3:80"}', start: new Date((START + 2_400) * 1_000).toISOString() }, 204],
  ['POST', { 'match[]': 'queue{user=""}', end: START + 30.001 }, 204],
  ['POST', { 'match[]': 'absent_metric' }, 204],
  ['POST', {}, 400],
  ['POST', { 'match[]': 'sum(queue)' }, 400],
  ['POST', { 'match[]': 'queue', start: 'yesterday' }, 400],
];

afterAll(stopAll);

function samplesAt(times: readonly number[]) {
  const timesMs = times.map((time) => time * 1_000);
  const values = times.map((time) => time - START);
  const series = [0, 1, 2, 3].flatMap((host) => {
    const target = { job: 'shop', instance: `h${host}:80` };
    const users = ['u0', 'u1', 'u2', 'u3'].map((user) => ({ __name__: 'hits_total', ...target, user }));
    return [...users, { __name__: 'queue', ...target }].map((labels) => ({ labels, timesMs, values }));
  });
  return encodeWriteRequest(series);
}

async function administer(url: string, route: string, method = 'POST', params = {}): Promise<number> {
  const form = formOf({ path: route, params }).toString();
  const response = await fetch(`${url}/api/v1/admin/tsdb/${route}?${form}`, { method });
  await response.arrayBuffer();
  return response.status;
}

describe.runIf(programs.reason === undefined)(`deletions (${programsNote})`, () => {
  test.each(['the embedded store', 'Redis'])(
    'leave the same samples as in Prometheus, with %s',
    { timeout: 900_000 },
    async (store) => {
      const prometheus = await required(startPrometheus({ args: ['--web.enable-admin-api'] }));
      onTestFinished(() => prometheus.stop());
      const redis = store === 'Redis' ? await required(startRedis()) : undefined;
      onTestFinished(() => redis?.stop());
      const system = await QuerySystem.start(4, [
        '--history-window-seconds',
        '30',
        ...(redis ? ['--redis-url', redis.url] : []),
      ]);
      onTestFinished(() => system.stop());
      const write = async (times: readonly number[]) => {
        for (const url of [prometheus.url, system.broker.http]) await remoteWrite(url, samplesAt(times));
      };
      const findDifferences = async () => {
        const [ours, theirs] = [
          await sendAll(await system.api(), READS),
          await sendAll(prometheus.url, READS),
        ];
        return READS.flatMap((request, i) => {
          const difference = findDifference(request, ours[i] as ApiResponse, theirs[i] as ApiResponse);
          return difference === undefined ? [] : [`${describeRequest(request)}: ${difference}`];
        });
      };
      const times = Array.from({ length: 201 }, (_, i) => START + i * 15);
      // A log keeps its last entry, so that entry must be small.
      await write(times.slice(0, 179));
      await write(times.slice(179, 180));
      await system.moveLogToStore();
      await write(times.slice(180));
      for (const [method, params, status] of DELETIONS) {
        for (const url of [prometheus.url, await system.api()])
          expect([params, await administer(url, 'delete_series', method, params)]).toEqual([params, status]);
        expect(await findDifferences()).toEqual([]);
      }
      // Prometheus accepts this selector, which matches every series without the label.
      const unbounded = { 'match[]': '{user=""}' };
      expect(await administer(await system.api(), 'delete_series', 'POST', unbounded)).toBe(400);
      await write([END + 15]);
      for (const url of [prometheus.url, await system.api()])
        expect(await administer(url, 'clean_tombstones')).toBe(204);
      expect(await findDifferences()).toEqual([]);
      await system.moveLogToStore();
      expect(await findDifferences()).toEqual([]);
    },
  );
});
