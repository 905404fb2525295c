import { ConsulKv } from '@ringwatch/consul-client';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { startConsulWithAcls, testServer } from '../../../../tools/services/index.mjs';
import { dashboardsContract } from '../dashboards/dashboards.suite.ts';
import { historyContract } from '../history/history.suite.ts';
import { planContract } from '../plan/plan.suite.ts';
import { queryWritesContract } from './query-writes.suite.ts';
import { observedWriter, routeTo, STORAGE } from './writer.suite.ts';

const server = testServer('consul').available ? await startConsulWithAcls() : { reason: 'no consul' };

describe.skipIf(server.reason !== undefined)('writes to a real Consul', () => {
  if (server.reason !== undefined) return;
  const admin = new ConsulKv({ url: server.url, token: server.token });
  const open = async (): Promise<ConsulKv> => {
    await admin.transact([{ kind: 'delete-tree', prefix: 'ringwatch/' }]);
    return admin;
  };
  afterAll(async () => {
    admin.close();
    await server.stop();
  });

  queryWritesContract(open);
  historyContract(open);
  planContract(open);
  dashboardsContract(open);

  test('a token that may write only ringwatch/config/ writes without history, and is told so', async () => {
    await open();
    const { token } = await server.createToken('key_prefix "ringwatch/config/" { policy = "write" }');
    const kv = new ConsulKv({ url: server.url, token });
    onTestFinished(() => kv.close());
    const { writer, authority } = observedWriter(kv);
    for (const enabled of [true, false])
      expect((await writer.put('feature-flags', 'a', { enabled })).history).toMatch(
        /^not recorded: .*ringwatch\/history\//,
      );
    const { changes } = await writer.plan({ documents: [{ family: 'brokers', key: 'settings', value: {} }] });
    expect(await writer.apply({ changes })).toMatchObject({
      applied: [{ key: 'settings' }],
      history: expect.any(String),
    });
    await expect(writer.history('feature-flags', 'a')).rejects.toMatchObject({ reason: 'history_denied' });
    await expect(writer.put('query-storages', 's', STORAGE)).rejects.toThrow('key_prefix "ringwatch/query/"');
    await expect(writer.put('dashboards', 'a', { title: 'A', rows: [] })).rejects.toThrow(
      'key_prefix "ringwatch/dashboards/"',
    );
    await authority.forget((await writer.delete('feature-flags', 'a')).document);
    expect(await admin.get('ringwatch/config/feature-flags/a')).toBeUndefined();
  });

  test(
    'a query family holds 10,000 documents and no more',
    { tags: ['full'], timeout: 180_000 },
    async () => {
      const { writer } = observedWriter(await open());
      await writer.put('query-storages', 's', STORAGE);
      const documents = Array.from({ length: 10_000 }, (_, at) => ({
        family: 'query-routes',
        key: `db.t${at}`,
        value: routeTo('s'),
      }));
      expect((await writer.apply(await writer.plan({ documents }))).applied).toHaveLength(10_000);
      await expect(writer.put('query-routes', 'more', routeTo('s'))).rejects.toMatchObject({
        reason: 'family_full',
      });
      expect((await writer.put('query-routes', 'db.t0', routeTo('s', 'other'))).changed).toBe(true);
    },
  );
});
