/** The fixture was saved by a cluster of five brokers with five partitions. Each of 30 hosts has a rollup. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedStore } from '@ringwatch/metrics-store';
import { expect, onTestFinished, test } from 'vitest';
import { openWal } from './fake-broker.suite.ts';
import { verifySnapshot } from './manifest.ts';
import { restoreSnapshot } from './restore-snapshot.ts';

const DAY_SECONDS = 86_400;

test('a stored snapshot of version 2 restores every log and every rollup', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ringwatch-snapshot-fixture-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [folder, dataDir] = [join(root, 'snapshot'), join(root, 'data')];
  for (const one of [folder, dataDir]) mkdirSync(one);
  execFileSync('tar', ['-xzf', join(import.meta.dirname, '../../testdata/snapshot-v2.tar.gz'), '-C', folder]);
  const { version, parts = [], takenAtMs } = await verifySnapshot(folder);
  await restoreSnapshot(folder, { dataDir, logBytesMax: 2 ** 24, storeBytesMax: 2 ** 24 });
  const store = await EmbeddedStore.open({ folder: join(dataDir, 'store') });
  const wal = openWal(join(dataDir, 'raft'));
  onTestFinished(() => store.close().then(() => wal.close()));
  expect(version).toBe(2);
  expect(wal.groupIds()).toHaveLength(6);
  for (const part of parts) {
    const source = openWal(join(folder, part.folder, 'raft'));
    const ends = [source, wal].map((log) => part.partitions.map((one) => log.group(one + 1).lastIndex));
    source.close();
    expect(ends[1]).toEqual(ends[0]);
  }
  const day = (Math.floor(takenAtMs / 1_000 / DAY_SECONDS) - 390) * DAY_SECONDS;
  for (let i = 0; i < 30; i++) {
    const days = await store.summariesOf(0, 'any').readRollups(`host-${i}`, [day]);
    expect(days.get(day)?.get(0)?.reports).toBe(2);
  }
});
