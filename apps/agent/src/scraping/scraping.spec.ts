import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { Metrics, parseConfig, Readiness, redactConfig } from '@ringwatch/service';
import { agentConfig, type AgentConfig } from '../config.ts';
import { needsScraping } from './scrape-fields.ts';
import { Scraping } from './scraping.ts';

let dataDir: string;
beforeEach(() => void (dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-scraping-'))));
afterEach(() => rmSync(dataDir, { recursive: true }));

function configOf(...flags: string[]): AgentConfig {
  const argv = ['--host-id', 'web-1', '--data-dir', dataDir, ...flags];
  const outcome = parseConfig({ name: 'agent', schema: agentConfig, argv, env: {} });
  if (outcome.kind === 'exit') throw new Error(outcome.text);
  return outcome.config;
}

function start(config: AgentConfig, broker: string): Scraping {
  const logger = new MemoryLogger();
  return new Scraping({ config, brokers: [broker], consul: undefined, clock: systemClock, logger });
}

test('without a broker, targets of flags and files are scraped, and the samples stay on disk', async () => {
  const exporter = createServer((_, response) => response.end('a 1\n'));
  await once(exporter.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(async () => {
    exporter.closeAllConnections();
    await once(exporter.close(), 'close');
  });
  const address = `127.0.0.1:${(exporter.address() as AddressInfo).port}`;
  const file = join(dataDir, 'targets.yaml');
  writeFileSync(file, `- targets: ["${address}", "a/b"]`);
  expect(needsScraping(configOf())).toBe(false);

  const flags = ['--scrape', `http://${address}`, '--scrape-file', file, '--scrape-interval-ms', '500'];
  // The exporter does not speak gRPC, so it also serves as an unreachable broker.
  const scraping = start(configOf(...flags), address);
  const [metrics, readiness] = [new Metrics('agent'), new Readiness()];
  try {
    scraping.publish(metrics, readiness);
    await expect.poll(() => metrics.text()).toMatch(/^agent_scrape_targets\{health="up".*\} 2$/m);
    await expect
      .poll(() => readiness.report().checks)
      .toMatchObject({
        targets: { detail: expect.stringContaining('"a/b"') },
        samples: { state: 'degraded' },
      });
    expect(scraping.delivery.isFailing).toBe(true);
  } finally {
    await scraping.close();
  }
  expect(needsScraping(configOf())).toBe(true);
});

test.each([
  [['--scrape', 'localhost:9100'], 'expected a URL such as'],
  [['--scrape-consul-service', 'node'], 'set --consul-url'],
  [['--scrape-consul-node', 'web-1'], 'add --scrape-consul-service'],
])('%j prevents startup', (flags, message) => {
  expect(() => start(configOf(...flags), '127.0.0.1:1')).toThrow(message);
});

test('the logged configuration contains no credentials of a target', () => {
  const config = configOf('--scrape', 'job=https://user:hunter2@db-1/metrics?token=hunter2');
  expect(JSON.stringify(redactConfig(agentConfig, config))).not.toContain('hunter2');
});
