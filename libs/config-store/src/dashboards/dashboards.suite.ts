import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import { ConfigWriter, MemoryCopy, SourceOfTruth, type FamilyValue } from '../index.ts';
import { observedWriter, type OpenKv } from '../write/writer.suite.ts';
import { FAMILY_BYTES_MAX, FAMILY_HISTORY_BYTES_MAX } from './dashboard-quota.ts';

const family = 'dashboards';
const LARGEST_BYTES = 220 * 1024;
/** The bytes of a dashboard, and the number of versions that its history keeps. */
const KEPT_VERSIONS: readonly [number, number][] = [
  [130_000, 16],
  [189_000, 11],
  [LARGEST_BYTES, 9],
];
const SLOW = { timeout: 180_000 };

function dashboardOf(title: string, bytes = 100): FamilyValue<typeof family> {
  const empty = { title, rows: [], description: '' };
  return { ...empty, description: 'x'.repeat(bytes - JSON.stringify(empty).length) };
}

function documentsOf(count: number, bytes: number): { family: string; key: string; value: unknown }[] {
  return Array.from({ length: count }, (_, at) => ({
    family,
    key: `d${at}`,
    value: dashboardOf('first', bytes),
  }));
}

export function dashboardsContract(open: OpenKv): void {
  test('a dashboard adds no key that a broker or an earlier release reads', async () => {
    const kv = await open();
    const copy = new MemoryCopy();
    const writer = new ConfigWriter({ authority: new SourceOfTruth(kv), copy });
    await writer.apply(await writer.plan({ documents: documentsOf(1, 100) }));
    await writer.put(family, 'd0', dashboardOf('second'));
    expect((await kv.list('ringwatch/')).entries.map(({ key }) => key)).toEqual([
      'ringwatch/config/.meta',
      'ringwatch/dashboards/d0',
      'ringwatch/history/dashboards/d0/01',
      'ringwatch/history/dashboards/d0/02',
    ]);
    expect(await copy.read(family)).toEqual([]);
  });

  test('a put, a rollback, a plan and an apply all run the full check of a dashboard', async () => {
    const { writer: lenient, authority } = observedWriter(await open());
    const { document } = await lenient.put(family, 'a', dashboardOf('first'));
    await lenient.put(family, 'a', dashboardOf('second'));
    const checkDashboard = (): never => {
      throw new Fault('invalid_argument', 'bad panel');
    };
    const writer = new ConfigWriter({ authority, checkDashboard });
    const documents = documentsOf(1, 100);
    await expect(writer.put(family, 'b', dashboardOf('b'), { allowBroken: true })).rejects.toThrow(
      'bad panel',
    );
    await expect(writer.rollback(family, 'a', document.version)).rejects.toThrow('bad panel');
    expect((await writer.plan({ documents })).errors).toMatchObject([{ detail: 'bad panel' }]);
    await expect(writer.apply(await lenient.plan({ documents }))).rejects.toThrow('bad panel');
  });

  test.each(IS_FULL ? KEPT_VERSIONS : KEPT_VERSIONS.slice(1))(
    'a dashboard of %i bytes keeps %i versions, and rolls back',
    SLOW,
    async (bytes, kept) => {
      const { writer } = observedWriter(await open());
      const { document } = await writer.put(family, 'a', dashboardOf('first', bytes));
      for (let at = 1; at < kept; at++) await writer.put(family, 'a', dashboardOf(`${at}`, bytes));
      await writer.rollback(family, 'a', document.version);
      const versions = await writer.history(family, 'a');
      expect(versions).toHaveLength(kept);
      expect(versions[0]?.value).toHaveProperty('title', 'first');
      expect(versions.at(-1)?.value).toHaveProperty('title', '1');
    },
  );

  capacityContract(open);
}

function capacityContract(open: OpenKv): void {
  test(
    '600 dashboards of 10 KB fit, and an oversized one does not',
    { ...SLOW, tags: ['full'] },
    async () => {
      const { writer } = observedWriter(await open());
      const { applied } = await writer.apply(await writer.plan({ documents: documentsOf(600, 10_000) }));
      expect(applied).toHaveLength(600);
      await expect(writer.put(family, 'a', dashboardOf('a', LARGEST_BYTES + 1))).rejects.toMatchObject({
        reason: 'document_too_large',
      });
    },
  );

  test(
    'a full family of dashboards stays editable, and its history stays within its limit',
    { ...SLOW, tags: ['full'] },
    async () => {
      const kv = await open();
      const { writer } = observedWriter(kv);
      const bytes = FAMILY_BYTES_MAX / 32;
      const full = { reason: 'family_full' };
      for (const enabled of [true, false]) await writer.put('feature-flags', 'a', { enabled });
      expect((await writer.plan({ documents: documentsOf(33, bytes) })).errors).toMatchObject([full]);
      await writer.apply(await writer.plan({ documents: documentsOf(32, bytes) }));
      await expect(writer.put(family, 'more', dashboardOf('more'))).rejects.toMatchObject(full);
      for (let at = 31; at >= 0; at--) await writer.put(family, `d${at}`, dashboardOf('second', bytes));
      const { entries } = await kv.list('ringwatch/history/dashboards/');
      expect(entries.reduce((sum, { value }) => sum + value.length, 0)).toBeLessThan(
        FAMILY_HISTORY_BYTES_MAX,
      );
      expect(await writer.history(family, 'd0')).toHaveLength(2);
      expect(await writer.history('feature-flags', 'a')).toHaveLength(2);
      await writer.delete(family, 'd0');
      const writes = ['a', 'b'].map((key) => writer.put(family, key, dashboardOf(key, bytes)));
      expect((await Promise.allSettled(writes)).map(({ status }) => status).sort()).toEqual([
        'fulfilled',
        'rejected',
      ]);
    },
  );
}
