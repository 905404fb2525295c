/** A scrape target with 30,000 series, of which 0.2% are replaced every scrape interval. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Trial } from './trial.ts';

export const SCRAPE_SECONDS = 15;
const PODS = 3_000;
const REPLACED_PODS = 6;
const BOUNDS = ['0.01', '0.1', '1', '+Inf'];

/** Returns the target's `host:port`. It stops with the trial. */
export async function startChurningTarget(trial: Trial): Promise<string> {
  const startMs = Date.now();
  const server = createServer((_, response) => {
    const seconds = (Date.now() - startMs) / 1_000;
    const first = Math.floor(seconds / SCRAPE_SECONDS) * REPLACED_PODS;
    const pods = Array.from({ length: PODS }, (_, i) => linesOf(first + i, seconds));
    response.setHeader('content-type', 'text/plain; version=0.0.4');
    response.end(`${pods.flat().join('\n')}\n`);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  trial.onEnd(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** The ten series of a pod. Counters reset now and then, and one gauge is sometimes NaN or infinite. */
function linesOf(pod: number, seconds: number): string[] {
  const labels = `namespace="n${pod % 20}",pod="p${pod}"`;
  const count = Math.floor(((seconds + pod) % 400) * (1 + (pod % 7)));
  const ratio = ['NaN', '+Inf', '-Inf'][(pod + Math.floor(seconds / 30)) % 50] ?? Math.sin(pod + seconds);
  return [
    `app_requests_total{${labels},code="200"} ${count * 9}`,
    `app_requests_total{${labels},code="500"} ${count}`,
    `app_memory_bytes{${labels}} ${4_096 * Math.floor(9_000 + pod + 500 * Math.cos(seconds / 60 + pod))}`,
    `app_ratio{${labels}} ${ratio}`,
    ...BOUNDS.map((le, i) => `app_latency_seconds_bucket{${labels},le="${le}"} ${count * (i + 1)}`),
    `app_latency_seconds_sum{${labels}} ${count / 3}`,
    `app_latency_seconds_count{${labels}} ${count * BOUNDS.length}`,
  ];
}
