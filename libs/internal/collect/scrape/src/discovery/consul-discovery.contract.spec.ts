// @module-tag consul
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { ConsulWatches } from '@ringwatch/consul-client';
import { startConsul } from '../../../../../../tools/services/index.mjs';
import { discoverConsul, type ConsulDiscoveryOptions } from './consul-discovery.ts';
import type { Discovery } from '../target.ts';

const consul = await startConsul();
afterAll(() => (consul.reason === undefined ? consul.stop() : undefined));

test('targets follow the catalog, and stay while Consul is down', async () => {
  if (consul.reason !== undefined) throw new Error(consul.reason);
  const put = async (path: string, body: object): Promise<void> => {
    const response = await fetch(`${consul.url}/v1/catalog/${path}`, {
      method: 'PUT',
      body: JSON.stringify(body),
    });
    expect(response.status).toBe(200);
  };
  const register = (Node: string, Address: string, Service: object, Check?: object): Promise<void> =>
    put('register', { Node, Address, Service, Check });
  const watches = new ConsulWatches({ url: consul.url });
  onTestFinished(() => watches.close());
  const discover = (selection: Pick<ConsulDiscoveryOptions, 'services' | 'tags' | 'node'>) => {
    let found: Discovery = { targets: [], problems: [] };
    const defaults = { hostId: 'web-1', intervalMs: 1_000, timeoutMs: 1_000 };
    const onChange = (discovery: Discovery): void => void (found = discovery);
    discoverConsul({ ...selection, watches, defaults, onChange }, new AbortController().signal);
    return {
      targets: () =>
        found.targets.map(({ labels, hostId, url }) => `${labels['job']} ${hostId} ${url}`).sort(),
      problems: () => found.problems,
    };
  };
  const named = discover({ services: ['node', 'portless'], tags: [] });
  const tagged = discover({ services: [], tags: ['metrics'], node: 'db-1' });

  const node = { Service: 'node', Port: 9100, Tags: ['metrics'] };
  const Meta = { metrics_port: '9187', metrics_path: '/m', metrics_scheme: 'https' };
  await register('web-1', '127.0.0.1', node);
  await register('db-1', 'db-1.test', node, { Name: 'ping', Status: 'critical', ServiceID: 'node' });
  await register('db-1', 'db-1.test', { Service: 'postgres', Port: 5432, Tags: ['metrics'], Meta });
  await register('db-1', 'db-1.test', { Service: 'portless' });
  const [own, other] = [
    'node web-1 http://127.0.0.1:9100/metrics',
    'node db-1.test http://db-1.test:9100/metrics',
  ];
  await expect.poll(named.targets).toEqual([other, own]);
  await expect
    .poll(named.problems)
    .toEqual([expect.stringContaining('"portless" on "db-1": it has no port')]);
  await expect.poll(tagged.targets).toEqual([other, 'postgres db-1.test https://db-1.test:9187/m']);

  await put('deregister', { Node: 'db-1', ServiceID: 'postgres' });
  await expect.poll(tagged.targets).toEqual([other]);

  await consul.kill();
  await expect.poll(tagged.problems).toContainEqual(expect.stringContaining('cannot query Consul'));
  expect(tagged.targets()).toEqual([other]);
});
