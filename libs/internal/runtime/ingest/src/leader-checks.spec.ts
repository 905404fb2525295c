import { Fault } from '@ringwatch/kernel';
import { Block, encodeBlock, packValues } from '@ringwatch/metrics';
import { ReportStatus, SCHEMAS_BYTES_MAX } from '@ringwatch/partition';
import { SeriesBudget } from '@ringwatch/replica';
import { afterEach, expect, test } from 'vitest';
import { Ingest } from './ingest.ts';
import { LeaderCheck, submitChecked, submitSamplesChecked } from './leader-checks.ts';
import { MemoryIngest, QUOTAS, schema, SETTINGS } from './memory-ingest.suite.ts';
import type { HostPolicy } from './request-writer.ts';

const leaders: MemoryIngest[] = [];
afterEach(() => Promise.all(leaders.splice(0).map((leader) => leader.stop())));

/** A broker in front of two partitions. Hosts whose id starts with `a` are in partition 0. */
function brokerWith(hosted: Set<number>, budgetBytes = Infinity, quotas = QUOTAS) {
  const open = () => new MemoryIngest(SETTINGS, Infinity, quotas);
  const pair = [open(), open()] as const;
  leaders.push(...pair);
  const down = new Set<number>();
  const replicaOf = (partition: number) => pair[partition as 0 | 1].replica;
  const ingest = new Ingest({
    partitions: {
      count: 2,
      seriesBudget: new SeriesBudget({
        clock: pair[0].clock,
        budgetBytes,
        replicas: () => [...hosted].map(replicaOf),
        peers: () => [],
      }),
      partitionOfBytes: (hostId) => Number(!hostId.toString().startsWith('a')),
      writes: {
        stateOf: (partition) => (hosted.has(partition) ? replicaOf(partition).state : undefined),
        submit: async (partition, selection, checks) => {
          if (down.has(partition))
            throw new Fault('unavailable', 'down', { reason: 'partition_unavailable' });
          return submitChecked(replicaOf(partition).writer, selection, checks);
        },
        submitSamples: (partition, write) => submitSamplesChecked(replicaOf(partition).writer, write, 0),
      },
    },
    settings: SETTINGS,
    clock: pair[0].clock,
    onResult: () => undefined,
  });
  const store = async (hostIds: readonly string[], policy?: HostPolicy, metric = 'load1') => {
    const stored = ingest.storeJson(
      hostIds.map((hostId) => ({ hostId, metrics: { [metric]: 1 } })),
      policy,
    );
    for (let round = 0; round < 3; round++) for (const { clock } of pair) await clock.advance(400);
    const result = await stored;
    return { ...result, reasons: result.refusals.map(({ index, fault }) => [hostIds[index], fault.reason]) };
  };
  return { store, replicaOf, down };
}

const PLACEMENTS = [[[0, 1]], [[0]], [[1]], [[]]] as const;

test.each(PLACEMENTS)(
  'new hosts are charged in request order on a broker with replicas %j',
  async (hosted) => {
    const { store, replicaOf } = brokerWith(new Set(hosted));
    await store(['a-old', 'b-old']);
    const charged: string[] = [];
    const overQuota = new Fault('resource_exhausted', 'quota', { reason: 'new_hosts_quota' });
    const newHostFault = (hostId: string) => (charged.push(hostId) > 2 ? overQuota : undefined);
    const policy = { hostFault: () => undefined, newHostFault };
    const { accepted, reasons } = await store(['b-1', 'a-old', 'a-2', 'b-3', 'b-old', 'a-4'], policy);
    expect(charged).toEqual(['b-1', 'a-2', 'b-3', 'a-4']);
    expect([accepted, ...reasons]).toEqual([4, ['b-3', 'new_hosts_quota'], ['a-4', 'new_hosts_quota']]);
    expect(['b-1', 'b-3'].map((id) => replicaOf(1).state.hosts.get(id) !== undefined)).toEqual([true, false]);
  },
);

test.each(PLACEMENTS)('a full schema table rejects only its reports, with replicas %j', async (hosted) => {
  const { store, replicaOf } = brokerWith(new Set(hosted));
  const keys = ['x'.repeat(SCHEMAS_BYTES_MAX)];
  replicaOf(1).state.schemas.restore({ hash: 'large', keys, lastIndex: 1, hosts: 1 });
  const { accepted, reasons, applied } = await store(['b-1', 'a-1']);
  expect([accepted, ...reasons]).toEqual([1, ['b-1', 'schemas_full']]);
  expect(applied.map(({ partition }) => partition)).toEqual([0]);
});

test.each([
  ['schemas_full', 500_000, QUOTAS],
  ['new_hosts_quota', Infinity, { ...QUOTAS, newHostsPerHourMax: 20, newHostsReserve: 0.25 }],
])(
  'a sender that gets %s from a local replica gets it from other leaders too',
  async (reason, bytes, quotas) => {
    const { store } = brokerWith(new Set([0]), bytes, quotas);
    const flood = { sender: 'flood' };
    const hostIds = Array.from({ length: 100 }, (_, i) => `a-${i}`);
    await store(['b-old'], flood);
    expect((await store(hostIds, flood)).reasons.at(-1)).toEqual(['a-99', reason]);
    expect((await store(['b-old', 'b-new'], flood)).reasons).toEqual([['b-new', reason]]);
    expect((await store(['a-other', 'b-other'], { sender: 'other' })).reasons).toEqual([]);
  },
);

test('an unreachable partition does not affect the other reports of a request', async () => {
  const { store, down } = brokerWith(new Set());
  down.add(0);
  const { accepted, reasons } = await store(['a-1', 'b-1']);
  expect([accepted, ...reasons]).toEqual([1, ['a-1', 'partition_unavailable']]);
});

test('an import does not restore a deleted host', async () => {
  const { store, replicaOf } = brokerWith(new Set());
  await store(['a-1']);
  const [leader] = leaders as [MemoryIngest];
  await leader.done(replicaOf(0).writer.deleteHost('a-1'));
  const report = { timestamp: leader.now, intervalMs: 0, labels: undefined, schema, late: false };
  const values = packValues([1, 2]);
  const block = new Block(encodeBlock(['a-1', 'a-2'].map((hostId) => ({ ...report, hostId, values }))));
  const selection = { block, schemas: [schema], records: [block.start, block.next(block.start)] };
  const { statuses } = await leader.done(
    submitChecked(replicaOf(0).writer, selection, LeaderCheck.notDeleted),
  );
  expect([...statuses]).toEqual([ReportStatus.duplicate, ReportStatus.accepted]);
  expect(replicaOf(0).state.hosts.get('a-1')).toBeUndefined();
});
