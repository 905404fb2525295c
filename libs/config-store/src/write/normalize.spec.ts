import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { observedWriter, routeTo, STORAGE } from './writer.suite.ts';

const RULE = { expression: 'up', severity: 'info', labels: { delayMs: '5m' } };

async function openWriter() {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  const { writer } = observedWriter(kv);
  await writer.putJson('query-storages', 's', STORAGE);
  return writer;
}

test.each([
  [
    'brokers',
    'settings',
    { historyRetentionMs: '30d', limits: { pastMaxMs: '1h30m' } },
    { historyRetentionMs: 2_592_000_000, limits: { pastMaxMs: 5_400_000 } },
  ],
  ['alert-rules', 'r', { ...RULE, forMs: '5m' }, { ...RULE, forMs: 300_000 }],
  ['query-routes', 'db.t', { ...routeTo('s'), table_id: 'db.t' }, routeTo('s')],
])(
  '%s/%s is stored in normal form, and a second write changes nothing',
  async (family, key, value, stored) => {
    const writer = await openWriter();
    const documents = [{ family, key, value }];
    const { changes } = await writer.plan({ documents });
    await writer.apply({ changes });
    expect(await writer.plan({ documents })).toMatchObject({ changes: [], errors: [], unchanged: 1 });
    await writer.putJson(family, key, value);
    const history = await writer.history(family, key);
    expect(history.map((version) => version.value)).toEqual([stored]);
  },
);

test.each([
  ['brokers', 'settings', { rawRetentionMs: '1 day' }, 'a duration such as "30d" or "1h30m", got "1 day"'],
  ['brokers', 'settings', { rawRetentionMs: '2d' }, '86400000'],
  ['brokers', 'settings', { limits: { jsonDepthMax: '5ms' } }, 'expected number'],
  ['query-routes', 'db.t', { ...routeTo('s'), table_id: 'db.u' }, '"db.u" differs from the key "db.t"'],
])('a put and a plan of %s/%s reject %j', async (family, key, value, detail) => {
  const writer = await openWriter();
  await expect(writer.putJson(family, key, value)).rejects.toThrow(detail);
  const { errors } = await writer.plan({ documents: [{ family, key, value }] });
  expect(errors[0]?.detail).toContain(detail);
});

test('readers accept only the stored form', () => {
  expect(() => RINGWATCH.checkValue('brokers', { historyRetentionMs: '30d' })).toThrow('expected number');
});
