/** Starts each app of a checkout once, and reads its HTTP API and its metrics. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openApiFacts, responseFacts, type OpenApiDocument } from './http-facts.ts';
import { declaredMetricFacts, scrapeFacts } from './metric-facts.ts';
import { APPS, startApp, waitUntilReady, type App, type RunningApp } from './programs.ts';

/** Routes that the OpenAPI documents need not describe. */
const PLAIN_ROUTES = ['/healthz', '/readyz', '/metrics', '/api/v1/openapi.json', '/api/v1/status'];

export async function readServerFacts(checkout: string): Promise<{ http: string[]; metrics: string[] }> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-surface-'));
  const running = new Map<App, RunningApp>();
  const http: string[] = [];
  const metrics = declaredMetricFacts(checkout);
  // config-sync has some metrics only with Redis. A server that closes every connection is enough for them.
  const redis = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(redis, 'listening');
  const redisFlags = ['--redis-url', `redis://127.0.0.1:${(redis.address() as AddressInfo).port}`];
  try {
    for (const app of APPS) {
      const broker = running.get('broker')?.grpc;
      const brokerFlags = broker === undefined ? [] : ['--brokers', broker];
      const server = await startApp(checkout, app, folder, app === 'config-sync' ? redisFlags : brokerFlags);
      running.set(app, server);
      await waitUntilReady(app, server.http);
      if (app === 'broker') http.push(...(await ingestFacts(server.http)));
      for (const path of PLAIN_ROUTES) {
        const response = await fetch(server.http + path);
        const text = await response.text();
        if (response.status === 404) continue;
        http.push(`${app} GET ${path}`);
        if (path === '/metrics') metrics.push(...scrapeFacts(app, text));
        if (path.endsWith('.json')) http.push(...openApiFacts(app, JSON.parse(text) as OpenApiDocument));
      }
    }
    return { http, metrics };
  } finally {
    await Promise.all(Array.from(running.values(), (server) => server.stop()));
    redis.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The fields of actual responses, because the broker of release 529322a has no OpenAPI document. */
async function ingestFacts(url: string): Promise<string[]> {
  const report = { hostId: 'web-1', timestamp: Math.floor(Date.now() / 1_000), metrics: { load1: 1 } };
  const ingest = await fetch(`${url}/api/v1/reports`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify([report, { ...report, hostId: '' }]),
  });
  const status = await fetch(`${url}/api/v1/status`);
  return [
    ...responseFacts(`broker POST /api/v1/reports ${ingest.status}`, await ingest.json()),
    ...responseFacts(`broker GET /api/v1/status ${status.status}`, await status.json()),
  ];
}
