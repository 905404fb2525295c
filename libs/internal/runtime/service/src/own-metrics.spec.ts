import { describe, expect, test } from 'vitest';
import { observeConsul, publishConfigCopy, publishConnection } from './connection-metrics.ts';
import { durationHistogram, publishDurations } from './duration-metrics.ts';
import { HealthServer } from './health-server.ts';
import { Metrics } from './metrics.ts';
import { publishReadiness } from './readiness-metrics.ts';
import { Readiness } from './readiness.ts';

/** The samples whose name starts with `prefix`, without the label `app`. */
async function samples(metrics: Metrics, prefix: string): Promise<string[]> {
  const lines = (await metrics.text()).split('\n').filter((line) => line.startsWith(prefix));
  return lines.map((line) => line.replace(/,app="test"|app="test",|\{app="test"\}/, ''));
}

describe("a process's own metrics", () => {
  test('connections exist from the start, follow their state, and omit unused targets', async () => {
    const metrics = new Metrics('test');
    const login = { url: 'http://consul.invalid', token: undefined, tokenFile: undefined, tls: undefined };
    const consul = observeConsul(metrics, login);
    publishConnection(metrics, 'broker', () => ({ isUp: true, errors: 0 }));
    publishConfigCopy(metrics, { copyConnection: undefined });
    for (const isReachable of [false, true, false]) consul?.onResult?.(isReachable);
    expect(await samples(metrics, 'ringwatch_connection')).toEqual([
      'ringwatch_connection_up{target="consul"} 0',
      'ringwatch_connection_up{target="broker"} 1',
      'ringwatch_connection_errors_total{target="consul"} 2',
      'ringwatch_connection_errors_total{target="broker"} 0',
    ]);
  });

  test('a readiness check that is removed returns to 0', async () => {
    const [metrics, readiness] = [new Metrics('test'), new Readiness()];
    publishReadiness(metrics, readiness);
    readiness.set('start', 'failed');
    expect(await samples(metrics, 'ringwatch_read')).toEqual([
      'ringwatch_ready 0',
      'ringwatch_readiness_check_state{check="start"} 2',
    ]);
    readiness.clear('start');
    readiness.set('store', 'degraded');
    expect(await samples(metrics, 'ringwatch_read')).toEqual([
      'ringwatch_ready 1',
      'ringwatch_readiness_check_state{check="start"} 0',
      'ringwatch_readiness_check_state{check="store"} 1',
    ]);
  });

  test('a histogram that is counted elsewhere equals one that is observed here', async () => {
    const [here, elsewhere] = [new Metrics('test'), new Metrics('test')];
    const record = durationHistogram(here, 'x_seconds', 'X');
    for (const ms of [250, 250, 500, 64_000]) record(ms);
    publishDurations(elsewhere, 'x_seconds', 'X', () => ({
      boundsSeconds: [0.001, 0.005, 0.01, 0.025, 0.1, 0.25, 1, 2.5, 10, 30],
      counts: [0, 0, 0, 0, 0, 2, 1, 0, 0, 0, 1],
      sumSeconds: 65,
    }));
    expect(await samples(elsewhere, 'x_')).toHaveLength(13);
    expect(await samples(elsewhere, 'x_')).toEqual(await samples(here, 'x_'));
  });

  test('unknown paths share one series of the request counter', async () => {
    const metrics = new Metrics('test');
    const server = await HealthServer.listen({ metrics, readiness: new Readiness() }, '127.0.0.1', 0);
    for (const path of ['/livez?a=1', '/a', '/b'])
      await (await fetch(`http://127.0.0.1:${server.port}${path}`)).text();
    await server.close();
    expect(await samples(metrics, 'ringwatch_http')).toEqual([
      'ringwatch_http_requests_total{route="GET /livez",code="200"} 1',
      'ringwatch_http_requests_total{route="unmatched",code="404"} 2',
    ]);
  });
});
