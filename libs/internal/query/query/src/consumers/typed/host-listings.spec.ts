import { HostSource, HostStatus } from '@ringwatch/contracts';
import { HostSamples } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { reportOf } from '../../query-bench.suite.ts';
import { TypedBench } from './typed-bench.suite.ts';

const LIST = { after: '', limit: 0, labels: {}, status: HostStatus.UNSPECIFIED };

async function write(bench: TypedBench, hostIds: readonly string[], isDerived = false): Promise<void> {
  for (const hostId of hostIds) {
    const samples = new HostSamples(hostId);
    samples.add(`load{host="${hostId}"}`, Math.floor(bench.now * 1_000), 1);
    const written = bench
      .benchOf(hostId)
      .replica.writer.submitSamples({ hosts: [samples], metadata: [], isDerived });
    await bench.advance(0.002);
    expect(await written).toMatchObject({ accepted: 1 });
  }
}

test('hosts with samples are listed, but neither pseudo-hosts nor the hosts of derived series', async () => {
  const bench = new TypedBench(false);
  const { monitor, now } = bench;
  await bench.submit(...['both', 'job:reports', 'reports'].map((id) => reportOf(id, now, { load: 1 })));
  await write(bench, ['both', 'samples', 'job:batch']);
  await write(bench, ['reports', 'derived', 'job:'], true);
  const { hosts, total } = await monitor.listHosts(LIST);
  expect([total, ...hosts.map(({ hostId, source }) => [hostId, source])]).toEqual([
    4,
    ['both', HostSource.BOTH],
    ['job:reports', undefined],
    ['reports', undefined],
    ['samples', HostSource.SAMPLES],
  ]);
  const filtered = await monitor.listHosts({ ...LIST, source: HostSource.SAMPLES });
  const host = { hostId: 'samples', status: HostStatus.ONLINE, latestTimestamp: expect.closeTo(now, 0) };
  expect(filtered).toMatchObject({ total: 1, hosts: [host] });
  await expect(monitor.getHost({ hostId: 'derived' })).rejects.toMatchObject({ reason: 'host_not_found' });
  expect(await monitor.getHost({ hostId: 'job:' })).toMatchObject({ source: HostSource.SAMPLES });
  expect(await monitor.listHosts({ ...LIST, includeUnlisted: true })).toMatchObject({ total: 7 });
});

test('derived series do not bring a silent host back online', async () => {
  const bench = new TypedBench(false);
  await bench.submit(reportOf('reports', bench.now, { load: 1 }));
  await write(bench, ['samples']);
  await bench.advance(200);
  await write(bench, ['reports', 'samples'], true);
  expect(await bench.monitor.listHosts({ ...LIST, status: HostStatus.OFFLINE })).toMatchObject({ total: 2 });
});
