/** A real Prometheus reads sealed and recent history, and federates, with the settings of the guide. */
// @module-tag prometheus
import { readdirSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { reportOf } from '@ringwatch/broker-client';
import { parseSelector } from '@ringwatch/promql';
import { decodeSampledResponse, encodeReadRequest } from '@ringwatch/remote-read';
import { stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { startPrometheus, type Server } from '../../../../tools/services/index.mjs';
import { send, type ApiRequest } from './api-client.ts';
import { findDifference, resultOf } from './compare-responses.ts';
import { QuerySystem } from './query-system.ts';
import { required } from './reference-programs.ts';
import { encodeWriteRequest, expectedLabels, remoteWrite } from './remote-write.ts';

const GUIDE = readFileSync(new URL('../../../../docs/guides/prometheus.md', import.meta.url), 'utf8');
const WAIT = { timeout: 90_000, interval: 250 };
const NOW = Math.floor(Date.now() / 1_000);
const TIMES = Array.from({ length: 600 }, (_, i) => NOW - 1 - (599 - i) * 60);
const HOSTS = ['web-1', 'web-10', 'db-1'];
const SPECIAL_VALUES = [Number.NaN, Infinity, 5e-324, -1e308];
const REPORTED = HOSTS.map((hostId) => ({
  labels: expectedLabels(hostId, {}, 'sent_total'),
  timesMs: TIMES.map((time) => time * 1_000),
  values: TIMES.map((time) => time % 7_000),
}));
const LABEL_SETS: Record<string, string>[] = [
  ...Array.from({ length: 30 }, (_, i) => ({
    __name__: 'queue',
    job: 'app',
    instance: `app-${i % 3}:80`,
    n: String(i),
  })),
  { __name__: 'queue', job: 'app', Zone: 'é"\\\n' },
  { __name__: 'queue.depth', job: 'app', 'k8s.pod': '😀' },
];
const IMPORTED = LABEL_SETS.map((labels, n) => ({
  labels,
  timesMs: TIMES.map((time, i) => time * 1_000 - ((i * i) % 20_000)),
  values: TIMES.map((_, i) => SPECIAL_VALUES[i % 100] ?? Math.sin(i + n)),
}));
const ALL = '{__name__=~"queue.*|sent_total"}';

let system: QuerySystem;
let api: string;
/** Stores the same samples itself. */
let reference: Server;
/** Stores nothing. */
let reader: Server;

const instant = (query: string, time = NOW): ApiRequest => ({ path: 'query', params: { query, time } });

function readSnippet(section: string): string {
  const snippet = new RegExp(`\`\`\`yaml\n(${section}:.*?)\`\`\``, 's').exec(GUIDE)?.[1] ?? '';
  return snippet.replace('127.0.0.1:7301', new URL(api).host);
}

function readSampled(url: string, search = ''): Promise<Response> {
  const queries = ['none', ALL].map((text) => ({
    matchers: parseSelector(text),
    startMs: (NOW - 86_400) * 1_000,
    endMs: NOW * 1_000,
  }));
  return fetch(`${url}/api/v1/read${search}`, {
    method: 'POST',
    body: encodeReadRequest({ queries, responseType: 'samples' }),
  });
}

beforeAll(async () => {
  system = await QuerySystem.start(2, ['--no-evaluate-rules']);
  reference = await required(startPrometheus({ args: ['--storage.tsdb.min-block-duration=2d'] }));
  await system.send(
    TIMES.flatMap((timestamp) =>
      HOSTS.map((hostId) => reportOf({ hostId, timestamp, metrics: { sent_total: timestamp % 7_000 } })),
    ),
  );
  await remoteWrite(system.broker.http, encodeWriteRequest(IMPORTED));
  await remoteWrite(reference.url, encodeWriteRequest([...REPORTED, ...IMPORTED]));
  await system.restart();
  api = await system.api();
  for (const query of ['sent_total', 'queue']) {
    const request = { path: 'query', params: { query, time: NOW - 8 * 3_600, explain: 1 } };
    await vi.waitUntil(async () => /"blockBytes":[1-9]/.test(JSON.stringify(await send(api, request))), WAIT);
  }
  reader = await required(startPrometheus({ configuration: readSnippet('remote_read') }));
}, 240_000);

afterAll(async () => {
  await Promise.all([system?.stop(), reference?.kill(), reader?.kill()]);
  await stopAll();
});

test.each([
  instant(`${ALL}[30d]`),
  instant('queue{instance!="app-1:80",n!~"2."} - queue offset 7h'),
  {
    path: 'query_range',
    params: { query: 'sum(rate(sent_total[10m]))', start: NOW - 36_000, end: NOW, step: 300 },
  },
  { path: 'series', params: { 'match[]': ['queue', ALL] } },
])('Prometheus gets the same result by remote read as from its own storage: $params', async (request) => {
  const remote = await send(reader.url, request);
  expect(remote.body.warnings).toBeUndefined();
  expect(JSON.stringify(remote.body.data).length).toBeGreaterThan(1_000);
  expect(findDifference(request, remote, await send(reference.url, request))).toBeUndefined();
});

test('a sampled response has the same series as that of Prometheus', async () => {
  const decode = async (url: string) => {
    const results = decodeSampledResponse(await (await readSampled(url)).bytes(), Infinity);
    return results.map((all) => Object.fromEntries(all.map((series) => [[...series.labels].join(), series])));
  };
  const results = await decode(api);
  expect(results.map((result) => Object.keys(result).length)).toEqual([0, REPORTED.length + IMPORTED.length]);
  expect(results).toEqual(await decode(reference.url));
});

test('Prometheus federates the last samples with their labels and timestamps', async () => {
  const configuration = `global: {scrape_interval: 1s}\n${readSnippet('scrape_configs')}`;
  const server = await required(
    startPrometheus({ configuration, args: ['--scrape.discovery-reload-interval=100ms'] }),
  );
  onTestFinished(() => server.kill());
  const expected = resultOf(await send(reference.url, instant(`${ALL}[40s]`)));
  expect(expected).toHaveLength(REPORTED.length + IMPORTED.length);
  await expect
    .poll(async () => resultOf(await send(server.url, instant(`${ALL}[1h]`))), WAIT)
    .toEqual(expected);
});

test('targets/metadata equals that of a Prometheus that forwards its scrapes', async () => {
  const configuration = JSON.stringify({
    scrape_configs: [
      {
        job_name: 'other',
        scrape_interval: '1s',
        static_configs: [{ targets: [new URL(reference.url).host], labels: { team: 'a' } }],
      },
    ],
    remote_write: [
      {
        url: `${system.broker.http}/api/v1/write`,
        queue_config: { batch_send_deadline: '100ms' },
        metadata_config: { send_interval: '500ms' },
      },
    ],
  });
  const server = await required(
    startPrometheus({ configuration, args: ['--scrape.discovery-reload-interval=100ms'] }),
  );
  onTestFinished(() => server.kill());
  const list = async (url: string, params: Record<string, string>) => {
    const { body } = await send(url, { path: 'targets/metadata', params });
    return (body.data as { metric?: string }[]).toSorted((a, b) =>
      (a.metric ?? '').localeCompare(b.metric ?? ''),
    );
  };
  await vi.waitUntil(async () => (await list(api, {})).length > 100, WAIT);
  const filters: Record<string, string>[] = [
    {},
    { match_target: '{team="a"}', metric: 'prometheus_http_response_size_bytes' },
    { match_target: '{team="b"}' },
  ];
  for (const params of filters)
    await vi.waitFor(
      async () => expect(await list(api, params)).toEqual(await list(server.url, params)),
      20_000,
    );
});

test('stats counts the samples of a query', async () => {
  const { body } = await send(api, { path: 'query', params: { query: 'queue[1d]', stats: 'all' } });
  const { stats } = body.data as { stats: { samples: { totalQueryableSamples: number } } };
  expect(stats.samples.totalQueryableSamples).toBeGreaterThanOrEqual((IMPORTED.length - 1) * TIMES.length);
});

test('a corrupt block fails the read, and Prometheus warns', async () => {
  const folder = join(system.dataDir, 'store/blocks');
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' }))
    if (name.includes('raw_')) truncateSync(join(folder, name), 10);
  const { body } = await send(reader.url, instant(`${ALL}[1d]`));
  expect(body.warnings?.join()).toMatch(/503.*the result is incomplete/s);
  const partial = await readSampled(api, '?partial_response=true');
  expect(partial.status).toBe(200);
  expect(partial.headers.get('ringwatch-gaps')).toMatch(/corrupt|lost/);
});
