import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toPlain } from '@ringwatch/broker-client';
import type { ReplicaCopyFrame } from '@ringwatch/contracts';
import { EmbeddedStore } from '@ringwatch/metrics-store';
import { expect, onTestFinished, test } from 'vitest';
import { HOSTS, openBroker, openWal, partitionOf, TIMESTAMP } from './fake-broker.suite.ts';
import { verifySnapshot } from './manifest.ts';
import { restoreSnapshot } from './restore-snapshot.ts';
import type { Snapshots, SnapshotSources } from './snapshots.ts';

/** Changes a frame in transit; undefined ends the stream. */
type Tamper = (frame: ReplicaCopyFrame, address: string) => ReplicaCopyFrame | undefined;

/** Starts one broker for each list of served partitions. Their addresses are `1`, `2` and so on. */
async function clusterOf(served: readonly (readonly number[])[], tamper: Tamper = (frame) => frame) {
  const root = mkdtempSync(join(tmpdir(), 'ringwatch-snapshots-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const brokers: Snapshots[] = [];
  const sources: SnapshotSources = {
    addressesOf: (partition) => served.flatMap((own, i) => (own.includes(partition) ? [`${i + 1}`] : [])),
    async *copy(address, partitions) {
      const source = brokers[Number(address) - 1] as Snapshots;
      for await (const frame of source.serve({ clusterId: 'old', partitions: [...partitions] })) {
        const sent = tamper(frame, address);
        if (sent === undefined) return;
        yield sent;
      }
    },
  };
  for (const [i, own] of served.entries()) {
    const { snapshots, store } = await openBroker(join(root, `${i + 1}`), i + 1, own, sources);
    onTestFinished(() => store.close());
    brokers.push(snapshots);
  }
  const dataDir = join(root, 'restored');
  mkdirSync(dataDir);
  const target = { dataDir, logBytesMax: 2 ** 24, storeBytesMax: 2 ** 24 };
  const leftOn = (node: number): string[] => readdirSync(join(root, `${node}`, 'snapshots'));
  return { first: brokers[0] as Snapshots, root, target, leftOn };
}

test('a broker that holds every partition writes version 1', async () => {
  const { first } = await clusterOf([[0, 1, 2]]);
  const manifest = await verifySnapshot((await first.save()).folder);
  expect(Object.keys(manifest)).toEqual(['version', 'takenAtMs', 'broker', 'lastIndexes', 'files']);
  expect(manifest).toMatchObject({ version: 1, lastIndexes: [7, 7, 7] });
});

test('a restore reads the log, history and flush mark of each partition from one replica', async () => {
  const { first, target, leftOn } = await clusterOf([[0], [0, 1], [2]]);
  await restoreSnapshot((await first.save()).folder, target);
  expect([leftOn(2), leftOn(3)]).toEqual([[], []]);
  const store = await EmbeddedStore.open({ folder: join(target.dataDir, 'store') });
  const wal = openWal(join(target.dataDir, 'raft'));
  onTestFinished(() => store.close().then(() => wal.close()));
  for (const hostId of HOSTS) {
    const { reports } = await store.range(hostId, 0, TIMESTAMP + 1, 10);
    expect(reports.map(toPlain)).toMatchObject([{ metrics: { nodeId: partitionOf(hostId) + 1 } }]);
  }
  for (const node of [1, 2, 3]) {
    const mark: unknown = JSON.parse(store.recall(`flushed/old/${node - 1}`));
    expect(mark).toEqual({ identity: await store.identity(), flushed: node });
    const log = wal.group(node);
    expect(log.snapshotMeta).toMatchObject({ index: 5, confState: { voters: [1] } });
    const entries = log.entries(log.firstIndex, log.lastIndex + 1, Infinity) ?? [];
    const texts = entries.map(({ index, type, data }) => `${index} ${type} ${Buffer.from(data).toString()}`);
    expect(texts).toEqual([`5 EntryNormal b${node}`, '6 EntryNormal ', `7 EntryNormal b${node}`]);
  }
});

const FAULTS: Readonly<Record<string, (frame: ReplicaCopyFrame) => ReplicaCopyFrame | undefined>> = {
  'ends early': (frame) => (frame.copy === undefined ? undefined : frame),
  'sends corrupt bytes': (frame) => ({ ...frame, data: Buffer.alloc(frame.data.length, 1) }),
  'names a file outside the snapshot': ({ copy, data }) => {
    return { data, copy: copy && { ...copy, files: [{ path: 'store/../../x', bytes: 0, sha256: '' }] } };
  },
};

test.each(Object.entries(FAULTS))('another replica replaces a source that %s', async (_, fault) => {
  const { first, leftOn } = await clusterOf([[0], [1, 2], [1], [2]], (frame, address) => {
    return address === '2' ? fault(frame) : frame;
  });
  const { parts } = await verifySnapshot((await first.save()).folder);
  expect(parts?.map(({ partitions }) => partitions)).toEqual([[0], [1], [2]]);
  expect(leftOn(2)).toEqual([]);
});

test('a snapshot that cannot cover a partition names it and leaves nothing', async () => {
  const { first, leftOn } = await clusterOf([[0], [1], [2]], (frame, at) => (at === '3' ? undefined : frame));
  await expect(first.save()).rejects.toThrow('no current replica of partition 2 is available (3: the copy');
  expect([1, 2, 3].flatMap(leftOn)).toEqual([]);
});

test('a copy that does not fit on the disk fails before it is written, and leaves nothing', async () => {
  const { first, leftOn } = await clusterOf([[0], [1, 2]], ({ copy, data }) => {
    return { data, copy: copy && { ...copy, files: [{ path: 'store/a', bytes: 2 ** 52, sha256: '' }] } };
  });
  await expect(first.save()).rejects.toThrow('free disk space');
  expect([1, 2].flatMap(leftOn)).toEqual([]);
});

test('a restore above a size limit names the flag, leaves no data, and can be repeated', async () => {
  const { first, target } = await clusterOf([[0], [1, 2]]);
  const { folder } = await first.save();
  await expect(restoreSnapshot(folder, { ...target, storeBytesMax: 1 })).rejects.toThrow('--store-bytes-max');
  const left = readdirSync(target.dataDir, { recursive: true, encoding: 'utf8' });
  expect(left.toSorted()).toEqual(['raft', 'restoring', 'store']);
  await restoreSnapshot(folder, target);
  expect(existsSync(join(target.dataDir, 'cluster.json'))).toBe(true);
});

test("a corrupt file of another broker's part fails the verification", async () => {
  const { first } = await clusterOf([[0], [1, 2]]);
  const { name, folder } = await first.save();
  writeFileSync(join(folder, 'peers/1/store/data.mdb'), 'x');
  await expect(first.verify(name)).rejects.toThrow('peers/1/store/data.mdb is missing or fails its checksum');
});
