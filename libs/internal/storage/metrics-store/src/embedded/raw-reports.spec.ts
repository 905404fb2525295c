import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeColumns, packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { open } from 'lmdb';
import { expect, test } from 'vitest';
import { EmbeddedStore } from './embedded-store.ts';

const schema = schemaOf(['load1']);
const now = Math.floor(Date.now() / 1_000);

function report(hostId: string, timestamp: number): Report {
  const values = packValues([timestamp % 100]);
  return { hostId, timestamp, intervalMs: 1_000, labels: { os: 'linux' }, schema, values, late: false };
}

test('a database that predates packed history keeps all but its corrupt reports', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-raw-'));
  const root = open<string, string>({
    path: folder,
    maxDbs: 8,
    encoding: 'string',
    eventTurnBatching: false,
  });
  await root.put('identity', 'of-before');
  await root.openDB<string, string>({ name: 'schemas', encoding: 'string' }).put(schema.hash, 'load1');
  const raw = root.openDB<Buffer, [string, number]>({ name: 'reports', encoding: 'binary' });
  const reports = ['a', 'b'].flatMap((host) => [now - 700, now - 1, now].map((at) => report(host, at)));
  for (const each of reports) {
    const value = encodeColumns(each, 8);
    value.writeDoubleLE(Date.now() + 60_000, 0);
    await raw.put([each.hostId, each.timestamp], value);
  }
  await raw.put(['a', now - 2], Buffer.alloc(20));
  await root.close();
  for (let opened = 0; opened < 2; opened++) {
    const store = await EmbeddedStore.open({ folder });
    expect(await store.identity()).toEqual({ server: 'embedded', data: 'of-before' });
    expect((await store.range('a', 0, Infinity, 100)).reports).toEqual(reports.slice(0, 3));
    expect((await store.host('b'))?.lastSeen).toBe(now);
    await store.close();
  }
});
