/** An agent whose certificate is limited to some hosts scrapes series that name other hosts. */
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { newAuthority } from '@ringwatch/testing';
import { writeCertificates } from '@ringwatch/tls/authority';
import { expect, onTestFinished, test } from 'vitest';
import { promql } from './instant-query.ts';
import { WatchedBroker } from './watched-broker.ts';

const WAIT = { timeout: 150_000, interval: 2_000 };
const PAGE = 'vm_power{host_name="esx1"} 1\nfrom_shell{host_name="web-2\\n"} 1\n';

test("a series of a forbidden host is stored under its target's host, without a refusal", async () => {
  const system = new WatchedBroker();
  onTestFinished(() => system.close());
  const authority = await newAuthority();
  const certify = async (role: 'broker' | 'gateway' | 'agent'): Promise<string> => {
    const folder = mkdtempSync(join(system.folder, 'certificates-'));
    await writeCertificates(
      folder,
      await authority.issue({ role, name: role, ...(role === 'agent' && { hosts: ['web-*'] }) }),
    );
    return `--certificates=${folder}`;
  };
  await system.start(await certify('broker'));
  const brokers = `--brokers=${system.broker.grpc}`;
  const gateway = await system.startApp('visualization-gateway', brokers, await certify('gateway'));
  const exporter = await system.listen(createServer((_request, response) => response.end(PAGE)));
  await system.startApp(
    'agent',
    brokers,
    '--host-id=web-1',
    `--scrape=http://${exporter}`,
    await certify('agent'),
  );

  const query = (text: string) => promql(gateway.http, text);
  await expect
    .poll(() => query('count_over_time(vm_power[5m]) > 3'), WAIT)
    .toMatchObject([{ metric: { exported_host_name: 'esx1' } }]);
  expect(await query('from_shell{host_name="web-2\\n",job="scrape"}')).toHaveLength(1);
  expect(await query('sum(ringwatch_samples_refused_total) == 0')).toHaveLength(1);
  expect(await query('max_over_time(agent_problem[10m]) == 0')).toHaveLength(6);
  expect(await query('ALERTS{alertname=~"Ringwatch.*",instance="web-1"}')).toEqual([]);
}, 300_000);
