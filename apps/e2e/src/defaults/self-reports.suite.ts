/** The metrics that the server processes store in ringwatch itself, at the default interval. */
import { beforeAll, expect, test } from 'vitest';
import { promql, type Series } from '../alerts/instant-query.ts';
import type { Launched } from '../launcher.ts';
import { sharedSystem } from './default-system.ts';

const WAIT = { timeout: 60_000, interval: 500 };
const BROKER = 'ringwatch-system/broker/broker';
const HOSTS = [
  BROKER,
  'ringwatch-system/config-sync/config-sync',
  'ringwatch-system/gateway/visualization-gateway',
];

let system: Launched;

/** True if `metric` has the name and all labels of a series key. PromQL omits an empty label. */
function matches(key: string, metric: Series['metric']): boolean {
  const labels = [...key.matchAll(/(\w+)="([^"]*)"/g)];
  return (
    key.startsWith(`${metric['__name__']}{`) &&
    labels.every(([, name = '', value]) => (metric[name] ?? '') === value)
  );
}

beforeAll(async () => {
  system = await sharedSystem();
});

test('every ringwatch series on /metrics is reported', async () => {
  const processes = [system.broker, system.configSync, system.url];
  for (const [i, url] of processes.entries()) {
    const text = await (await fetch(new URL('/metrics', url))).text();
    const keys = (text.match(/^ringwatch_\w+\{.*\}/gm) ?? []).map((key) =>
      key.replaceAll(/\b(route|reason)="[^"]*"/g, '').replace(/code="(\d)\d\d"/, 'code="$1xx"'),
    );
    const missing = async (): Promise<string[]> => {
      const series = await promql(system.url, `{instance="${HOSTS[i]}"}`);
      return keys.filter((key) => !series.some(({ metric }) => matches(key, metric)));
    };
    expect(keys.length).toBeGreaterThan(3);
    await expect.poll(missing, WAIT).toEqual([]);
  }
});

test('a JSON client cannot report for a process', async () => {
  const response = await fetch(`${system.broker}/api/v1/reports`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ hostId: BROKER, metrics: { up: 1 } }),
  });
  expect([response.status, await response.json()]).toMatchObject([403, { reason: 'host_reserved' }]);
});
