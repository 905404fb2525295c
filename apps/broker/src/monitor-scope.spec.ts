import { HostStatus } from '@ringwatch/contracts';
import { expect, test } from 'vitest';
import { batchOf, FakeServices } from './fake-services.ts';

test('hosts outside the requested patterns do not affect any response', async () => {
  const services = new FakeServices();
  const { ingest, monitor } = services;
  const now = (): number => services.now;
  const responses = async (): Promise<unknown> => {
    const onlyHosts = { patterns: ['web-*'] };
    const list = { after: '', limit: 2, labels: {}, status: HostStatus.UNSPECIFIED, onlyHosts };
    const latest = { hostIds: [], metrics: [], after: '', limit: 2, onlyHosts };
    const named = { ...latest, hostIds: ['db-1', 'web-2'] };
    const range = { start: now() - 600, end: now() + 600 };
    const aggregate = { metric: 'load1', range, stepSeconds: 0, function: '', together: 'sum', labels: {} };
    const past = { ...latest, at: now(), count: 1 };
    return Promise.all([
      monitor.listHosts(list),
      monitor.listHosts({ ...list, after: 'web-1' }),
      ...[latest, named, past].map((request) => monitor.getLatest(request)),
      monitor.aggregateHosts({ ...aggregate, onlyHosts }),
    ]);
  };
  const timestamp = now();
  const inScope = ['web-1', 'web-2', 'web-3'].map((hostId) => ({ hostId, timestamp }));
  await services.done(ingest.storeBatch(batchOf(1, ...inScope)));
  const before = await services.done(responses());
  const outOfScope = ['db-1', 'web', 'x-web-1', 'zz'].map((hostId) => ({ hostId, timestamp, load: 100 }));
  await services.done(ingest.storeBatch(batchOf(2, ...outOfScope)));
  expect(await services.done(responses())).toEqual(before);
  expect(before).toMatchObject([{ total: 3, nextAfter: 'web-2', narrowed: true }, {}, {}, {}, {}, {}]);
  const patterns = Array.from({ length: 65 }, (_, i) => String(i));
  const all = { after: '', limit: 0, labels: {}, status: HostStatus.UNSPECIFIED };
  const refused = monitor.listHosts({ ...all, onlyHosts: { patterns } });
  await expect(refused).rejects.toMatchObject({ reason: 'too_many_patterns' });
  await services.stop();
});
