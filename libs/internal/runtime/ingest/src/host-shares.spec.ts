/** One sender's hosts exhaust neither the memory nor the hourly quota of new hosts. */
import { SeededRandom } from '@ringwatch/kernel/fake';
import { Fault } from '@ringwatch/kernel';
import { estimateHostBytes, HostOwners } from '@ringwatch/replica';
import { SampleBatch } from '@ringwatch/samples';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import { MemoryIngest, QUOTAS, SETTINGS } from './memory-ingest.suite.ts';

const HOUR_MS = 3_600_000;
const WITH_RESERVE = { ...QUOTAS, newHostsPerHourMax: 40, otherHostsFactor: 2, newHostsReserve: 0.25 };

afterEach(() => void vi.restoreAllMocks());

const hostsOf = (prefix: string, count: number) => Array.from({ length: count }, (_, i) => `${prefix}-${i}`);

async function open(budgetBytes: number, quotas = QUOTAS) {
  const bench = new MemoryIngest(SETTINGS, budgetBytes, quotas);
  onTestFinished(() => bench.stop());
  await bench.clock.advance(HOUR_MS - (bench.clock.nowMs() % HOUR_MS));
  const report = async (sender: string, hostIds: readonly string[], columns = 1) => {
    const metrics = Object.fromEntries(Array.from({ length: columns }, (_, i) => [`m${i}`, 1]));
    const reports = hostIds.map((hostId) => ({ hostId, metrics }));
    const { accepted, refusals } = await bench.ingest
      .storeJson(reports, { sender })
      .catch((fault: Fault) => ({ accepted: 0, refusals: [{ fault }] }));
    return { accepted, reason: refusals[0]?.fault.reason };
  };
  const write = async (sender: string, hostIds: readonly string[], key = 'logins') => {
    const batch = new SampleBatch();
    for (const hostId of hostIds) batch.of(hostId).add(key, bench.clock.nowMs(), 1);
    const { accepted, refusals } = await bench.replica.writer.submitSamples({
      hosts: batch.hosts,
      metadata: [],
      sender,
    });
    return { accepted, reason: refusals[0]?.fault.reason };
  };
  const done = async <T>(request: Promise<T>) => (await Promise.all([request, bench.clock.advance(600)]))[0];
  return { bench, report, write, done };
}

test.each([
  ['reports', 40],
  ['node_load1', 40],
  ['logins', 80],
])('a sender of %s reaches the quota of %i new hosts, and leaves the reserve', async (kind, quota) => {
  const { bench, report, write, done } = await open(Infinity, WITH_RESERVE);
  const send = (sender: string, hostIds: readonly string[]) =>
    kind === 'reports' ? report(sender, hostIds) : write(sender, hostIds, kind);
  const floods = await done(Promise.all(['a', 'b', 'c'].map((prefix) => send('flood', hostsOf(prefix, 30)))));
  expect(bench.replica.state.hosts.size).toBe(quota);
  expect(floods.at(-1)?.reason).toBe('new_hosts_quota');
  expect(await done(send('flood', hostsOf('a', 30)))).toEqual({ accepted: 30 });
  expect(await done(send('flood', ['d']))).toMatchObject({ accepted: 0 });
  expect(await done(send('other', hostsOf('db', 5)))).toEqual({ accepted: 5 });
  await bench.clock.advance(HOUR_MS);
  expect(await done(send('flood', hostsOf('e', 100)))).toMatchObject({ accepted: quota });
});

test('a deleted host needs a share of the quota to return', async () => {
  const { bench, report, done } = await open(Infinity, WITH_RESERVE);
  await done(report('flood', hostsOf('web', 40)));
  await done(bench.replica.writer.deleteHost('web-0'));
  expect(await done(report('flood', ['web-0']))).toEqual({ accepted: 0, reason: 'new_hosts_quota' });
});

test('hosts with one imported series count towards the budget', async () => {
  const { write, done } = await open(100 * estimateHostBytes(0, 'active'));
  expect(await done(write('flood', hostsOf('pod', 500)))).toEqual({ accepted: 94, reason: 'series_budget' });
  expect(await done(write('flood', hostsOf('pod', 94)))).toEqual({ accepted: 94 });
  expect(await done(write('other', ['db']))).toEqual({ accepted: 1 });
});

test('a shared schema counts for each host, which keeps it while its reports alternate', async () => {
  const { bench, report, done } = await open(10 * estimateHostBytes(1_000, 'active'));
  const hostIds = hostsOf('web', 50);
  expect(await done(report('flood', hostIds))).toEqual({ accepted: 50 });
  const { accepted, reason } = await done(report('flood', hostIds, 1_000));
  expect(reason).toBe('schemas_full');
  expect(accepted).toBeLessThan(10);
  for (let round = 0; round < 3; round++) {
    expect(await done(report('flood', hostIds))).toEqual({ accepted: 50 });
    await bench.clock.advance(600_000);
    expect(await done(report('flood', hostIds, 1_000))).toMatchObject({ accepted });
  }
  expect(await done(report('other', ['db'], 1_000))).toEqual({ accepted: 1 });
});

describe('the model', () => {
  const BUDGET_BYTES = 1_000_000;

  /** Mixes concurrent requests, failed proposals, deletions and silence. Returns the violations. */
  async function runModel(seed: number) {
    const random = new SeededRandom(seed);
    const below = (bound: number) => Math.floor(random.next() * bound);
    const { bench, report, done } = await open(BUDGET_BYTES, WITH_RESERVE);
    const { state } = bench.replica;
    const violations = new Set<string>();
    const measureHosts = () => {
      let bytes = 0;
      for (const { latestSchema, lastSeenMs } of state.hosts.values()) {
        const activity = bench.clock.nowMs() - lastSeenMs < 900_000 ? 'active' : 'silent';
        bytes += estimateHostBytes(latestSchema?.keys.length ?? 0, activity);
      }
      return bytes;
    };
    const flood = () => report('flood', hostsOf(`web${below(20)}`, below(30)), 50 * below(3) + 1);
    for (let step = 0; step < 40; step++) {
      const action = below(8);
      if (action === 0) await bench.clock.advance(60_000 * below(40));
      if (action === 1)
        await done(Promise.allSettled([bench.replica.writer.deleteHost(`web${below(20)}-0`)]));
      if (action === 2) bench.log.fault = new Fault('unavailable', 'no quorum');
      await done(Promise.all([flood(), flood(), flood()]));
      bench.log.fault = undefined;
      if (measureHosts() > BUDGET_BYTES + estimateHostBytes(101, 'active'))
        violations.add('above the budget');
      if (state.newHosts.count > WITH_RESERVE.newHostsPerHourMax) violations.add('above the quota');
    }
    await bench.clock.advance(HOUR_MS);
    const owners = bench.partitions.seriesBudget.hostOwnersOf(state);
    if (owners.bytes !== measureHosts()) violations.add('wrong total');
    if (owners.holdings.get('flood') !== measureHosts()) violations.add('wrong holdings');
    return [...violations];
  }

  test.each(seedList('HOST_SHARE_SEEDS', { quick: 3, full: 100 }))(
    'keeps a lone sender out of the reserves (seed %i)',
    async (seed) => {
      expect(await runModel(seed)).toEqual([]);
    },
  );

  test.each([
    ['admissions are not counted', () => vi.spyOn(HostOwners.prototype, 'admit').mockReturnValue()],
    ['the quota is not shared', () => vi.spyOn(HostOwners.prototype, 'hasQuota').mockReturnValue(true)],
  ])('finds the planted bug: %s', async (_, plant) => {
    plant();
    expect(await runModel(1)).not.toEqual([]);
  });
});
