/** Clients that were written for Prometheus, against the gateway. A real Prometheus 3 has the same data. */
// @module-tag prometheus
// @module-tag victoria-metrics
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { reportOf } from '@ringwatch/broker-client';
import { stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startPrometheus, startVmalert, type Server } from '../../../../tools/services/index.mjs';
import { describeRequest, send, type ApiRequest } from './api-client.ts';
import { findDifference } from './compare-responses.ts';
import { grafanaRequests, grafanaShapeRequests } from './grafana-requests.ts';
import { hasOpenApi, loadOpenApi } from './openapi.ts';
import { QuerySystem } from './query-system.ts';
import { programs, programsNote, required } from './reference-programs.ts';
import { FLEET_SECONDS, seededFleet, writeToPrometheus } from './seeded-fleet.ts';

interface VmalertRule {
  readonly name: string;
  readonly health: string;
  readonly state: string;
  readonly lastError: string;
  readonly alerts?: readonly { labels: Record<string, string>; annotations: Record<string, string> }[];
}

const END = Math.floor(Date.now() / 15_000) * 15;
const START = END - FLEET_SECONDS;
const RANGE = [`--start=${START}`, `--end=${END}`];

let system: QuerySystem | undefined;
let prometheus: Server | undefined;
let [ours, theirs] = ['', ''];

async function promtool(url: string, [command = '', ...args]: readonly string[]): Promise<string[]> {
  if (programs.reason !== undefined) throw new Error(programs.reason);
  const { stdout } = await promisify(execFile)(programs.paths.promtool, ['query', command, url, ...args]);
  return stdout.trim().split('\n');
}

/** The structure of a JSON value: its keys and types, without the values. */
function shapeOf(value: unknown): unknown {
  if (Array.isArray(value)) return [...new Set(value.map((item) => JSON.stringify(shapeOf(item))))].sort();
  if (typeof value !== 'object' || value === null) return typeof value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, shapeOf(item)]));
}

describe.skipIf(programs.reason)(`Prometheus clients (${programsNote})`, () => {
  beforeAll(async () => {
    const fleet = seededFleet(1, START);
    [system, prometheus] = await Promise.all([
      QuerySystem.start(4, ['--evaluate-rules']),
      required(startPrometheus()),
    ]);
    await Promise.all([system.send(fleet.map(reportOf)), writeToPrometheus(prometheus.url, fleet)]);
    [ours, theirs] = [await system.api(), prometheus.url];
  });

  afterAll(async () => {
    await Promise.all([system?.stop(), prometheus?.stop()]);
    await stopAll();
  });

  test.each([
    ['instant', `--time=${END}`, 'sort(load1)'],
    ['instant', `--time=${END}`, '{"température °C",role="web"}[1m]'],
    ['range', ...RANGE, '--step=1m', 'max by (role) (temperature)'],
    ['series', ...RANGE, '--match=build_info', '--match={"disk.used.percent"}'],
    ['labels', ...RANGE, 'instance'],
    ['labels', ...RANGE, '--match=requests_total', 'code'],
  ])('promtool query %s prints the same as for Prometheus (%#)', async (...args) => {
    const [printed, expected] = await Promise.all([promtool(ours, args), promtool(theirs, args)]);
    expect(expected.length).toBeGreaterThan(1);
    if (args[0] === 'series') for (const lines of [printed, expected]) lines.sort();
    expect(printed).toEqual(expected);
  });

  test('promtool reports a syntax error with its position', async () => {
    await expect(promtool(ours, ['instant', 'sum(load1'])).rejects.toThrow(/bad_data.*1:10/);
  });

  test('vmalert evaluates rules and fires alerts', async () => {
    const annotations = { summary: '{{ $labels.role }}: {{ $value }}' };
    const rules = [
      { alert: 'HostDown', expr: 'up{job="ringwatch",role="db"} == 0 unless load1', for: '1s', annotations },
      { alert: 'NeverFires', expr: 'max_over_time(load1[10m]) > 100' },
    ];
    const groups = [{ name: 'fleet', interval: '1s', rules }];
    const vmalert = await required(startVmalert({ datasourceUrl: ours, groups }));
    onTestFinished(() => vmalert.stop());
    const evaluated = async (): Promise<unknown> => {
      const { data } = (await send(vmalert.url, { path: 'rules' })).body;
      return (data as { groups: { rules: VmalertRule[] }[] }).groups[0]?.rules;
    };
    const alert = { labels: { instance: 'db-2.example.org' }, annotations: { summary: 'db: 0' } };
    await expect.poll(evaluated, { timeout: 40_000, interval: 200 }).toMatchObject([
      { name: 'HostDown', health: 'ok', lastError: '', state: 'firing', alerts: [alert] },
      { name: 'NeverFires', health: 'ok', lastError: '', state: 'inactive' },
    ]);
  });

  test("Grafana's requests get the same responses as from Prometheus", async () => {
    for (const request of grafanaRequests(START, END)) {
      const [response, expected] = await Promise.all([send(ours, request), send(theirs, request)]);
      expect.soft(findDifference(request, response, expected), describeRequest(request)).toBeUndefined();
      expect.soft(Object.keys(response.body).sort()).toEqual(Object.keys(expected.body).sort());
    }
  });

  test("Grafana's other requests get responses of the same shape as from Prometheus", async () => {
    for (const request of grafanaShapeRequests(START, END)) {
      const [response, expected] = await Promise.all([send(ours, request), send(theirs, request)]);
      expect.soft(response.status, describeRequest(request)).toBe(200);
      expect.soft(shapeOf(response.body), describeRequest(request)).toEqual(shapeOf(expected.body));
    }
  });

  // Prometheus has metadata only for scraped targets, so it is no reference here.
  test("Grafana's request for metadata gets a type for each metric", async () => {
    expect((await send(ours, { path: 'metadata', params: { limit: 40_000 } })).body.data).toMatchObject({
      load1: [{ type: 'gauge', help: '', unit: '' }],
      requests_total: [{ type: 'counter', help: '', unit: '' }],
    });
  });

  test.runIf(hasOpenApi)('responses are valid by the OpenAPI file in PROMQL_CONFORMANCE_DIR', async () => {
    const violationsOf = loadOpenApi();
    const further: ApiRequest[] = [
      { path: 'metadata' },
      { path: 'rules' },
      { path: 'alerts' },
      { path: 'format_query', params: { query: 'sum(load1)by(role)' } },
      { path: 'format_query', method: 'POST', params: { query: 'sum(' } },
      { path: 'query', params: { query: 'rate(load1[5m])' } },
      { path: 'query', params: { query: 'load1[1m]' } },
      { path: 'query', params: { query: 'load1 + on (job) load1' } },
    ];
    for (const request of [...grafanaRequests(START, END), ...grafanaShapeRequests(START, END), ...further])
      expect.soft(violationsOf(request, await send(ours, request)), describeRequest(request)).toEqual([]);
    const malformed = { status: 200, contentType: 'application/json', body: { status: 'success', data: [] } };
    expect(violationsOf({ path: 'query' }, malformed)).not.toEqual([]);
  });
});
