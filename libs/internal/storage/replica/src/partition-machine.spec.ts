import type { Fault } from '@ringwatch/kernel';
import { SnapshotReader } from '@ringwatch/partition';
import { assert, expect, test } from 'vitest';
import { loadReport } from './fake.ts';
import { PartitionBench } from './fake-partition.ts';
import { ReplicaMachine, type SnapshotParts } from './partition-machine.ts';

test('unreadable data stops the partition, and nothing further is applied', async () => {
  const bench = new PartitionBench();
  const faults: string[] = [];
  const onFailed = ({ code }: Fault): void => void faults.push(code);
  const machine = new ReplicaMachine(bench.replica.state.settings, onFailed, () => bench.replica);
  const done = (): void => void faults.push('done');
  const parts = [Buffer.from('no snapshot')];
  machine.restore(7, { next: () => parts.shift(), close: () => undefined }, done);
  machine.apply([{ index: 8, data: Buffer.from('no entry') }], done);
  expect(faults).toEqual(['data_loss', 'unimplemented']);
  await bench.close();
});

test('a snapshot is consistent even if the previous one was abandoned midway', async () => {
  const bench = new PartitionBench();
  const { now, replica } = bench;
  const hosts = Array.from({ length: 1_000 }, (_, i) => `web-${i}`);
  await bench.submit(...hosts.map((hostId) => loadReport(hostId, now)));
  const machine = new ReplicaMachine(
    replica.state.settings,
    () => assert.fail(),
    () => replica,
  );
  const sources: SnapshotParts[] = [];
  for (let i = 0; i < 2; i++) machine.snapshot((source) => sources.push(source));
  const [before, source] = sources as [SnapshotParts, SnapshotParts];
  const reader = new SnapshotReader();
  reader.push(source.next() as Buffer);
  while (before.next() !== undefined);
  await bench.submit(...hosts.map((hostId) => loadReport(hostId, now + 1)));
  for (let part = source.next(); part !== undefined; part = source.next()) reader.push(part as Buffer);
  const newest = Array.from(reader.end().hosts.values(), ({ latestTimestamp }) => latestTimestamp);
  expect(newest).toEqual(hosts.map(() => now));
  await bench.close();
});
