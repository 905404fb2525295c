/** The rows of losses.full.e2e.spec.ts in which an agent loses data or targets. */
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, createServer as createHttp2Server } from 'node:http2';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { promql } from './instant-query.ts';
import type { Row, WatchedBroker } from './watched-broker.ts';

export async function startAgent(system: WatchedBroker, ...flags: readonly string[]) {
  await system.start();
  return system.startApp('agent', '--host-id=web-1', `--brokers=${system.broker.grpc}`, ...flags);
}

/** @returns the flag that scrapes the page. */
async function expose(system: WatchedBroker, page: () => string): Promise<string> {
  const address = await system.listen(createServer((_request, response) => response.end(page())));
  return `--scrape=http://${address}`;
}

const withConfiguration =
  (text: string, ...flags: readonly string[]): Row['provoke'] =>
  async (system) => {
    const file = join(system.folder, 'prometheus.yml');
    writeFileSync(file, text);
    const agent = await startAgent(system, `--prometheus-config=${file}`, ...flags);
    return () => {
      writeFileSync(file, '');
      agent.signal('SIGHUP');
    };
  };

/** Without changing processes and cgroups, only the file changes the agent's schema. */
const withTextFile =
  (text: string): Row['provoke'] =>
  async (system) => {
    const file = join(system.folder, 'own.prom');
    writeFileSync(file, text);
    const steady = ['--disable-source=processes', '--disable-source=cgroups'];
    await startAgent(system, `--textfile-dir=${system.folder}`, ...steady);
    return () => rmSync(file);
  };

/** Relays gRPC calls to the broker, except those for which `blocks` is true. @returns its address. */
function startProxy(system: WatchedBroker, blocks: (path: string) => boolean): Promise<string> {
  const broker = connect(`http://${system.broker.grpc}`).on('error', () => undefined);
  system.onClose(() => broker.destroy());
  const proxy = createHttp2Server((request, response) => {
    if (blocks(request.url)) return void response.writeHead(503).end();
    const call = broker.request(request.headers);
    call.on('response', ({ ':status': status = 502, ...headers }) => response.writeHead(status, headers));
    call.on('trailers', (trailers) => response.addTrailers(trailers));
    call.on('error', () => response.destroy());
    request.pipe(call).pipe(response);
  });
  return system.listen(proxy);
}

export const AGENT_ROWS: readonly Row[] = [
  {
    when: "an agent's target file is missing",
    warning: /RingwatchDiscoveryFailing: .* web-1 .* job a/,
    provoke: withConfiguration('scrape_configs: [{job_name: a, file_sd_configs: [{files: [no.json]}]}]'),
  },
  {
    when: "an agent's target file is invalid",
    warning: /RingwatchDiscoveryFailing: .* web-1 .* job a/,
    provoke(system) {
      writeFileSync(join(system.folder, 'a.json'), '[{"targets":');
      return withConfiguration('scrape_configs: [{job_name: a, file_sd_configs: [{files: [a.json]}]}]')(
        system,
      );
    },
  },
  {
    when: "an agent's job has no targets",
    warning: /RingwatchJobWithoutTargets: .* web-1 .* job a/,
    provoke: withConfiguration('scrape_configs: [{job_name: a, file_sd_configs: [{files: ["*.json"]}]}]'),
  },
  {
    when: 'an agent skips an unsupported job',
    warning: /RingwatchScrapeJobSkipped: .* web-1 skips job a/,
    provoke: withConfiguration(
      'scrape_configs: [{job_name: a, ec2_sd_configs: [{region: r}]}]',
      '--skip-unsupported-jobs',
    ),
  },
  {
    when: 'an agent ignores remote_write',
    warning: /RingwatchScrapeSettingIgnored: .* web-1 ignores "remote_write"/,
    async provoke(system) {
      const address = await system.listen(createServer());
      return withConfiguration(`remote_write: [{url: "http://${address}"}]`)(system);
    },
  },
  {
    when: "an agent's text file is invalid",
    warning: /RingwatchAgentSourceFailing: .* web-1/,
    provoke: withTextFile('no value\n'),
  },
  {
    when: 'an agent has too many series',
    warning: /RingwatchAgentSeriesOmitted: .* web-1/,
    async provoke(system) {
      await system.configure('brokers/settings', { limits: { metricsPerReportMax: 900 } });
      return withTextFile(Array.from({ length: 900 }, (_, i) => `m${i} 1\n`).join(''))(system);
    },
  },
  {
    when: 'an agent scrapes a series twice',
    warning: /RingwatchScrapeIncomplete: .* web-1 .* conflicting_values/,
    async provoke(system) {
      let page = 'twice 1\ntwice 2\n';
      await startAgent(system, await expose(system, () => page));
      return () => (page = 'twice 1\n');
    },
  },
  {
    when: 'an agent scrapes an impossible time',
    warning: /RingwatchAgentDataRefused: .* web-1/,
    async provoke(system) {
      await startAgent(system, await expose(system, () => 'valid 1\nnanoseconds 1 1700000000000000000\n'));
      const gateway = await system.startApp('visualization-gateway', `--brokers=${system.broker.grpc}`);
      await vi.waitFor(async () => expect(await promql(gateway.http, 'valid')).toHaveLength(1), {
        timeout: 90_000,
        interval: 2_000,
      });
    },
  },
  {
    when: "an agent's buffer is deleted",
    warning: /RingwatchAgentBufferUnwritable: .* web-1.*\nRingwatchAgentDataDropped: .* web-1/,
    async provoke(system) {
      // The demo hosts quickly fill the open buffer file, and the next one cannot be created.
      await startAgent(system, '--demo=600', '--demo-history-ms=0');
      rmSync(join(system.folder, 'agent/buffer'), { recursive: true });
    },
  },
  {
    when: "an agent's proxy blocks samples",
    warning: /RingwatchAgentSamplesUnsent: .* web-1/,
    async provoke(system) {
      await system.start();
      let isBlocking = true;
      const proxy = await startProxy(system, (path) => isBlocking && path.endsWith('/PushSamples'));
      const flags = ['--host-id=web-1', `--brokers=${proxy}`, '--direct-writes=false'];
      await system.startApp('agent', ...flags, await expose(system, () => 'a 1\n'));
      return () => (isBlocking = false);
    },
  },
];
