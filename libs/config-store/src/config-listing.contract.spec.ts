import { ConsulKv } from '@ringwatch/consul-client';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startConsulWithAcls, testServer } from '../../../tools/services/index.mjs';
import { ConfigReader, ConfigStore } from './index.ts';

const SOON = { timeout: 30_000 };
const READ = 'key_prefix "ringwatch/config/" { policy = "read" }\n';
const server = testServer('consul').available ? await startConsulWithAcls() : { reason: 'no consul' };

describe.skipIf(server.reason !== undefined)('a reader on a Consul whose default policy is deny', () => {
  if (server.reason !== undefined) return;
  const admin = new ConsulKv({ url: server.url, token: server.token });
  const store = new ConfigStore({ kv: admin });
  let writes = 0;
  /** Any change ends the readers' blocking queries. */
  const change = () => store.put('feature-flags', `other-${writes++}`, { enabled: true });
  beforeAll(() => store.put('feature-flags', 'flag', { enabled: true }));
  afterAll(async () => {
    admin.close();
    await server.stop();
  });

  test.each([
    ['the whole prefix', 'key_prefix "other/" { policy = "read" }'],
    ['the access rules', `${READ}key "ringwatch/config/access/rules" { policy = "deny" }`],
    ['an empty family', `${READ}key_prefix "ringwatch/config/routes/" { policy = "deny" }`],
    ['a known document', `${READ}key "ringwatch/config/feature-flags/flag" { policy = "deny" }`],
  ])('reports a policy that hides %s, keeps its documents, and recovers', async (_title, rules) => {
    const { token, setRules } = await server.createToken(READ);
    const kv = new ConsulKv({ url: server.url, token });
    const reader = new ConfigReader({ kv, onClosed: () => kv.close() });
    onTestFinished(() => reader.close());
    await reader.start();
    const fault = (): string | undefined => reader.sources[0]?.fault;
    await expect.poll(fault, SOON).toBeUndefined();
    await setRules(rules);
    await expect.poll(() => change().then(fault), SOON).toMatch(/Consul ACLs hide .*key_prefix "ringwatch/);
    expect(reader.get('feature-flags', 'flag').value).toMatchObject({ enabled: true });
    await setRules(READ);
    await expect.poll(fault, SOON).toBeUndefined();
  });
});
