/**
 * A failure means that a stored bucket or catalogue reads back differently: fix the code, not the fixture.
 * The archive has a bucket, a snapshot, and a log without the reports of `a`. Hosts `a` and `b` reported
 * `load` as 1, 2 and 3, ten minutes apart. Then `b` was deleted, and its block is not rewritten yet.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { toPlain } from '@ringwatch/metrics';
import { SnapshotReader } from '@ringwatch/partition';
import { expect, onTestFinished, test, vi } from 'vitest';
import { HOUR, ORIGIN } from '../history-model.suite.ts';
import { ReplicaGroup } from './replica-group.suite.ts';

const ROWS = { a: [1, 2, 3].map((load) => ({ timestamp: ORIGIN + 600 * load, metrics: { load } })), b: [] };

vi.setConfig({ testTimeout: 60_000 });

async function openFixture() {
  const group = new ReplicaGroup(1, undefined);
  group.now += 4 * HOUR;
  await group.start();
  onTestFinished(() => group.close());
  execFileSync('tar', [
    '-xzf',
    join(import.meta.dirname, '../../testdata/bucket-v1.tar.gz'),
    '-C',
    group.folder,
  ]);
  return group;
}

async function readRows(group: ReplicaGroup) {
  const read = async (hostId: string) =>
    (await group.targetOf(group.leader).range(hostId, 0, Infinity, Infinity)).reports.map(toPlain);
  return { a: await read('a'), b: await read('b') };
}

test('the stored log and the stored snapshot list the same blocks', async () => {
  const group = await openFixture();
  const entries = readFileSync(join(group.folder, 'log'), 'utf8').split('\n');
  await group.start(
    'fixture',
    entries.map((entry) => Buffer.from(entry, 'base64')),
  );
  expect(await readRows(group)).toMatchObject(ROWS);
  const snapshot = new SnapshotReader();
  snapshot.push(readFileSync(join(group.folder, 'snapshot')));
  expect(snapshot.end().catalogue.folders).toEqual(group.folders);
});

test('a new cluster adopts the stored bucket', async () => {
  const group = await openFixture();
  await group.adopt();
  expect(await readRows(group)).toMatchObject(ROWS);
});
