import type { KvStore } from '@ringwatch/consul-client';
import { beforeEach, describe, expect, test } from 'vitest';
import { encodeEnvelope } from '../document.ts';
import { NO_VERSION, type ConfigWriter } from '../index.ts';
import { HISTORY_PREFIX } from '../layout.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { observedWriter, routeTo, STORAGE, type ObservedWriter, type OpenKv } from '../write/writer.suite.ts';

let kv: KvStore;
let observed: ObservedWriter;
let writer: ConfigWriter;
const flag = (percentage: number): { enabled: true; percentage: number } => ({ enabled: true, percentage });
const values = async (): Promise<unknown[]> =>
  (await writer.history('feature-flags', 'a')).map(({ value }) => value);

export function historyContract(open: OpenKv): void {
  describe('history', () => {
    beforeEach(async () => {
      kv = await open();
      observed = observedWriter(kv);
      ({ writer } = observed);
    });
    describe('records', () => {
      records();
    });
    describe('rollback', () => {
      rollback();
    });
  });
}

function records(): void {
  test('each version has its author and reason, and one transaction', async () => {
    const first = await writer.put('feature-flags', 'a', flag(1), { by: 'ops', reason: 'trial' });
    await writer.put('feature-flags', 'a', flag(1), { reason: 'no change' });
    await writer.put('feature-flags', 'a.b', flag(2));
    const { document } = await writer.delete('feature-flags', 'a');
    const { version, atMs } = first.document;
    expect(await writer.history('feature-flags', 'a')).toEqual([
      { version: document.version, deleted: true, atMs: document.atMs },
      { version, value: flag(1), atMs, by: 'ops', reason: 'trial' },
    ]);
    expect(observed.transactions.map(({ length }) => length)).toEqual([2, 2, 2]);
  });

  test('the last 50 versions are kept until the tombstone is purged', async () => {
    for (let at = 1; at <= 55; at++) await writer.put('feature-flags', 'a', flag(at));
    expect(await values()).toEqual(Array.from({ length: 50 }, (_, at) => flag(55 - at)));
    expect((await kv.list(HISTORY_PREFIX)).entries).toHaveLength(50);
    await observed.authority.forget((await writer.delete('feature-flags', 'a')).document);
    expect((await kv.list(HISTORY_PREFIX)).entries).toEqual([]);
    await expect(values()).rejects.toMatchObject({ reason: 'document_missing' });
  });

  test('a version that an earlier release wrote is listed, and recorded when it is replaced', async () => {
    await writer.put('feature-flags', 'a', flag(1));
    await kv.put(
      RINGWATCH.kvKeyOf('feature-flags', 'a'),
      encodeEnvelope(JSON.stringify(flag(2)), { atMs: 5 }),
    );
    const before = await writer.history('feature-flags', 'a');
    await writer.put('feature-flags', 'a', flag(3));
    expect(await values()).toEqual([3, 2, 1].map(flag));
    expect((await writer.history('feature-flags', 'a')).slice(1)).toEqual(before);
  });

  test('the history continues after its document was deleted directly in Consul', async () => {
    for (const at of [1, 2]) await writer.put('feature-flags', 'a', flag(at));
    await kv.delete(RINGWATCH.kvKeyOf('feature-flags', 'a'));
    await writer.put('feature-flags', 'a', flag(3));
    expect(await values()).toEqual([3, 2, 1].map(flag));
  });

  test('a document that exceeds a transaction is written apart from its record', async () => {
    const token = (at: number): [string, Record<string, unknown>] => [
      at.toString(16).padStart(12, '0'),
      { name: `token-${at}`, role: 'viewer', hash: at.toString(16).padStart(64, '0') },
    ];
    const versions = [];
    for (const length of [3_600, 3_601]) {
      const tokens = Object.fromEntries(Array.from({ length }, (_, at) => token(at)));
      const { document } = await writer.put('access', 'rules', {
        version: 1,
        roles: { viewer: ['read'] },
        tokens,
      });
      versions.unshift(document.version);
    }
    expect(observed.transactions).toEqual([]);
    expect((await writer.history('access', 'rules')).map(({ version }) => version)).toEqual(versions);
  });
}

function rollback(): void {
  test('writes a new version, also to undo or repeat a deletion', async () => {
    const first = (await writer.put('feature-flags', 'a', flag(1))).document.version;
    const deletion = (await writer.delete('feature-flags', 'a')).document.version;
    const { document } = await writer.rollback('feature-flags', 'a', first);
    expect(document.version.index).toBeGreaterThan(deletion.index);
    expect((await writer.history('feature-flags', 'a'))[0]?.reason).toBe(`rollback to 1-${first.index}`);
    await writer.rollback('feature-flags', 'a', deletion);
    expect(await values()).toEqual([undefined, flag(1), undefined, flag(1)]);
  });

  test('makes the checks of a write', async () => {
    for (const key of ['old', 'new']) await writer.put('query-storages', key, STORAGE);
    const { version } = (await writer.put('query-routes', 'a.b', routeTo('old'))).document;
    await writer.put('query-routes', 'a.b', routeTo('new'));
    await writer.delete('query-storages', 'old');
    await expect(writer.rollback('query-routes', 'a.b', version)).rejects.toThrow('query-storages/old');
    await expect(
      writer.rollback('query-routes', 'a.b', version, { ifVersion: version }),
    ).rejects.toMatchObject({ reason: 'version_mismatch' });
    await expect(writer.rollback('query-routes', 'a.b', NO_VERSION)).rejects.toMatchObject({
      reason: 'version_unknown',
    });
  });
}
