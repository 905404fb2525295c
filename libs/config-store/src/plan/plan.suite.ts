import type { KvStore } from '@ringwatch/consul-client';
import { beforeEach, describe, expect, test } from 'vitest';
import type { ApplyResult, ConfigWriter, PlanRequest } from '../index.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { observedWriter, routeTo, STORAGE, type ObservedWriter, type OpenKv } from '../write/writer.suite.ts';

type Documents = PlanRequest['documents'];

let kv: KvStore;
let observed: ObservedWriter;
let writer: ConfigWriter;
const storage = (key: string): Documents[number] => ({ family: 'query-storages', key, value: STORAGE });
const routes = (length: number, to: string): Documents =>
  Array.from({ length }, (_, at) => ({ family: 'query-routes', key: `db.t${at}`, value: routeTo(to) }));
const converge = async (request: PlanRequest): Promise<ApplyResult> => {
  const { changes, errors } = await writer.plan(request);
  expect(errors).toEqual([]);
  return writer.apply({ changes, reason: 'import' });
};

export function planContract(open: OpenKv): void {
  describe('plan and apply', () => {
    beforeEach(async () => {
      kv = await open();
      observed = observedWriter(kv);
      ({ writer } = observed);
    });
    describe('writing', () => {
      writing();
    });
    describe('refusals', () => {
      refusals();
    });
  });
}

function writing(): void {
  test('batches hold 30 documents, and a second apply writes nothing', async () => {
    const documents = [...routes(70, 's'), storage('s')];
    const { applied } = await converge({ documents });
    expect(observed.transactions.map(({ length }) => length)).toEqual([62, 62, 24]);
    for (const { family, key, version } of applied)
      expect(await writer.history(family, key)).toMatchObject([{ version, reason: 'import' }]);
    expect(await writer.plan({ documents })).toEqual({
      changes: [],
      unchanged: 71,
      warnings: [],
      errors: [],
    });
  });

  test('large documents are split by size', async () => {
    const value = { ...routeTo('s'), tagsKey: Array.from({ length: 64 }, () => 'é'.repeat(256)) };
    const documents = [storage('s'), ...routes(20, 's').map((route) => ({ ...route, value }))];
    expect((await converge({ documents })).applied).toHaveLength(21);
    expect(observed.transactions).toHaveLength(4);
  });

  test('storages are written first and deleted last', async () => {
    await converge({ documents: [storage('old'), ...routes(41, 'old')] });
    const prune = ['query-storages', 'query-routes'];
    const { applied } = await converge({
      documents: [...routes(40, 'new'), storage('new')],
      prune,
      force: true,
    });
    expect([0, -2, -1].map((at) => applied.at(at)?.key)).toEqual(['new', 'db.t40', 'old']);
  });

  test('an unreadable document is replaced', async () => {
    await kv.put(RINGWATCH.kvKeyOf('query-storages', 's'), 'corrupt');
    expect((await converge({ documents: [storage('s')] })).applied).toHaveLength(1);
  });

  test('deleting a storage cluster that a route uses is a warning', async () => {
    await writer.put('storage-clusters', 'far', { mode: 'standalone', addresses: ['a:1'] });
    await writer.put('routes', 'web', { hosts: '*', storageCluster: 'far' });
    expect(await writer.plan({ documents: [], prune: ['storage-clusters'], force: true })).toMatchObject({
      changes: [{ key: 'far', action: 'delete' }],
      warnings: [expect.stringMatching(/storage-clusters\/far .* routes web/)],
    });
  });
}

function refusals(): void {
  test('all errors are reported at once, and nothing is written', async () => {
    const documents = [
      storage('s'),
      storage('s'),
      storage('../s'),
      { family: 'other', key: 'a', value: {} },
      { family: 'query-storages', key: 'bad', value: { type: 1, address: 'a:1', password: 'secret' } },
      ...routes(1, 'absent'),
    ];
    const { errors, changes } = await writer.plan({ documents });
    expect(errors.map(({ key, field, reason }) => `${key} ${field ?? reason}`)).toEqual([
      's document_repeated',
      '../s document_key_invalid',
      'a family_unknown',
      'bad type',
      'bad password',
      'db.t0 storageID',
    ]);
    expect(changes).toEqual([]);
    const applied = writer.apply({
      changes: documents.map((one) => ({ ...one, version: { epoch: 0, index: 0 } })),
    });
    await expect(applied).rejects.toThrow(/nothing was written.*bad: password.*db.t0: storageID/);
    expect((await kv.list('ringwatch/')).entries).toEqual([]);
  });

  test('pruning needs force above 30% of a family, and never removes a used storage', async () => {
    await converge({ documents: [storage('s'), ...routes(10, 's')] });
    const prune = ['query-routes'];
    expect((await writer.plan({ documents: routes(7, 's'), prune })).changes).toHaveLength(3);
    expect((await writer.plan({ documents: routes(6, 's'), prune })).errors).toMatchObject([
      { reason: 'prune_too_large' },
    ]);
    expect(
      (await writer.plan({ documents: [], prune: ['query-storages'], force: true })).errors,
    ).toMatchObject([{ key: 's', reason: 'query_storage_in_use' }]);
  });

  test('a document that changed since the plan is named, with the progress', async () => {
    await writer.put('query-storages', 's', STORAGE);
    const { changes } = await writer.plan({ documents: routes(31, 's') });
    observed.beforeTransaction(() =>
      observedWriter(kv).writer.put('query-routes', 'db.t9', routeTo('s', 'x')),
    );
    await expect(writer.apply({ changes })).rejects.toThrow(/30 changes were written.*query-routes\/db.t9 /);
    await expect(writer.apply({ changes })).rejects.toThrow(/nothing was written: changed since the plan/);
  });
}
