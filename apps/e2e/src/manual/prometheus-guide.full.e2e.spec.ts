/** The snippets of the guides to Prometheus and OpenTelemetry work with the real senders. */
// @module-tag prometheus
// @module-tag victoria-metrics
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OTLPMetricExporter } from '@opentelemetry/exporter-metrics-otlp-proto';
import { MeterProvider, PeriodicExportingMetricReader } from '@opentelemetry/sdk-metrics';
import { BrokerQueries } from '@ringwatch/broker-client';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import * as services from '../../../../tools/services/index.mjs';
import { BrokerCluster } from '../cluster/broker-cluster.ts';

const GUIDES = ['prometheus.md', 'opentelemetry.md']
  .map((page) => readFileSync(new URL(`../../../../docs/guides/${page}`, import.meta.url), 'utf8'))
  .join('\n');
const PATIENCE = { timeout: 90_000, interval: 500 };
let broker: ChildApp;
let snippets: string[];

beforeAll(async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-guide-'));
  broker = (await BrokerCluster.start(1, folder, ['--partitions', '2'])).brokers[0] as ChildApp;
  const localised = GUIDES.replaceAll('http://127.0.0.1:7101', broker.http);
  snippets = Array.from(localised.matchAll(/```\w+\n(.*?)```/gs), ([, text]) => text as string);
});

afterAll(stopAll);

async function valuesOf(expression: string): Promise<string[]> {
  const queries = new BrokerQueries({ brokers: [broker.grpc] });
  const response = await queries.query({ expression }).finally(() => queries.close());
  return (response.json() as { result: { value: [number, string] }[] }).result.map(({ value }) => value[1]);
}

function scraping(job: string): string {
  const target = { targets: [new URL(broker.http).host] };
  const jobs = [{ job_name: job, scrape_interval: '1s', static_configs: [target] }];
  return `scrape_configs: ${JSON.stringify(jobs)}\n`;
}

test('Prometheus and vmagent forward their scrapes', { timeout: 180_000 }, async () => {
  const [first, second, command = ''] = snippets;
  const started = await Promise.all([
    services.startPrometheus({ configuration: scraping('first') + first }),
    services.startPrometheus({ configuration: scraping('second') + second }),
    services.startVmagent({
      configuration: scraping('vmagent'),
      flags: command.replaceAll("'", '').match(/-remoteWrite\.\S+/g) ?? [],
    }),
  ]);
  for (const server of started) if (server.reason === undefined) onTestFinished(() => server.kill());
  expect(started.flatMap(({ reason }) => reason ?? [])).toEqual([]);
  const all = 'up{job=~"first|vmagent"} or up{job="second",replica="a"}';
  await expect.poll(() => valuesOf(all), PATIENCE).toEqual(['1', '1', '1']);
});

test('the OpenTelemetry SDK finds the broker through its environment', async () => {
  const variables = snippets.find((snippet) => snippet.startsWith('export OTEL_')) ?? '';
  for (const [, name, value] of variables.matchAll(/export (\w+)='?([^'\n]+)/g))
    vi.stubEnv(name as string, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(process.env['OTEL_EXPORTER_OTLP_METRICS_ENDPOINT']).toContain(broker.http);
  const reader = new PeriodicExportingMetricReader({ exporter: new OTLPMetricExporter() });
  const provider = new MeterProvider({ readers: [reader] });
  onTestFinished(() => provider.shutdown());
  provider.getMeter('shop').createCounter('orders').add(3);
  await expect
    .poll(() => provider.forceFlush().then(() => valuesOf('orders_total')), PATIENCE)
    .toEqual(['3']);
});

test("the dashboard's Add page shows the snippets of the guide", async () => {
  const source = new URL('../../../dashboard/src/add/sender-snippets.ts', import.meta.url);
  const shown = (await import(source.pathname)) as Record<string, (brokerUrl: string) => string>;
  for (const name of ['prometheusSnippet', 'vmagentSnippet', 'openTelemetrySnippet'])
    expect(snippets).toContain(`${shown[name]?.(broker.http)}\n`);
});
