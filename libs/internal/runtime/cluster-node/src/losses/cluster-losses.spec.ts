import { ControlState, encodeControl, type AnyControlEntry } from '@ringwatch/cluster';
import { FakeClock } from '@ringwatch/kernel/fake';
import { FakeTarget, loadReport, PartitionBench } from '@ringwatch/replica/fake';
import { expect, onTestFinished, test } from 'vitest';
import type { HostedPartition } from '../hosting/hosted-partition.ts';
import { ClusterLosses } from './cluster-losses.ts';
import { CorruptionLog } from './corruption-log.ts';
import type { FoundLoss } from './found-loss.ts';

function open() {
  const clock = new FakeClock();
  const target = new FakeTarget();
  const bench = new PartitionBench({ target });
  onTestFinished(() => bench.close());
  const control = {
    state: ControlState.founded({ clusterId: 'c', partitions: 1, members: [], replicas: [[]] }),
    // Every change passes through a snapshot.
    async propose(entry: AnyControlEntry) {
      control.state.apply(1, encodeControl(entry, 0));
      control.state = new ControlState(control.state.snapshot());
    },
  };
  const corruption = new CorruptionLog('redis', clock);
  const peerLosses: FoundLoss[] = [];
  const losses = new ClusterLosses({
    partitions: {
      local: new Map([[0, { replica: bench.replica } as unknown as HostedPartition]]),
    },
    history: { isComplete: () => true },
    control,
    corruption,
    peerLosses: () => peerLosses,
  });
  return { clock, bench, target, corruption, peerLosses, losses };
}

test('an acceptance covers the loss of an emptied store, but not a later loss', async () => {
  const { bench, target, losses } = open();
  const loseHistory = async (data: string) => {
    await bench.submit(loadReport('a', bench.now));
    await bench.clock.advance(300_000);
    target.data = data;
    await bench.clock.advance(10_000);
  };
  expect(losses.list()).toEqual([]);
  await loseHistory('emptied');
  expect(await losses.accept(undefined, 'operator')).toMatchObject([{ cause: 'lost', storage: 'main' }]);
  expect(losses.list()).toMatchObject([{ isAccepted: true }]);
  expect(await losses.accept(undefined, 'operator')).toEqual([]);
  await loseHistory('emptied again');
  expect(losses.list()).toMatchObject([{ isAccepted: false }]);
});

test("a peer's losses are accepted by cause and storage", async () => {
  const { peerLosses, losses } = open();
  const loss = { cause: 'lost', storage: 'main', until: 100, detail: '' } as const;
  peerLosses.push(loss, { ...loss, cause: 'stranded' });
  await losses.accept('lost', undefined);
  peerLosses.push({ ...loss, storage: 'second', until: 50 });
  expect(losses.list().map(({ isAccepted }) => isAccepted)).toEqual([true, false, false]);
});

test('only newly found corruption renews its loss, which ends a day after the last read', async () => {
  const { clock, corruption, losses } = open();
  corruption.record('page 1');
  await losses.accept(undefined, undefined);
  await clock.advance(1_000);
  corruption.record('page 1');
  expect(losses.list()).toMatchObject([{ isAccepted: true }]);
  corruption.record('page 2');
  expect(losses.list()).toMatchObject([{ isAccepted: false, detail: 'page 2' }]);
  await clock.advance(25 * 3_600_000);
  expect(losses.list()).toEqual([]);
});
