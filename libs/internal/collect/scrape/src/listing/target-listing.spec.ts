import { HostScope } from '@ringwatch/access';
import { randomBelow } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { targetOfUrl } from '../target.ts';
import { encodeReport } from './report-targets.ts';
import { TargetDirectory } from './target-directory.ts';
import { TargetListing } from './target-listing.ts';
import { describeTarget, withoutSecrets, type TargetReport } from './target-report.ts';

const ANY = { state: '', scrapePool: '' };
const targetAt = (url: string) =>
  describeTarget(targetOfUrl(url, { hostId: 'h', intervalMs: 1_000, timeoutMs: 1_000 }), 'up', undefined);

function createBrokers() {
  const clock = new FakeClock();
  const others = [1, 2].map(() => new TargetDirectory({ clock, askOthers: () => [] }));
  const first = new TargetDirectory({
    clock,
    askOthers: (request) => others.map((other) => other.list(request)),
  });
  const listing = new TargetListing((after) => first.list({ after, isLocal: false }));
  const report = async (hostId: string, given: Partial<TargetReport>, scope = HostScope.ALL) =>
    first.store(
      { hostId, instance: 0, data: await encodeReport({ active: [], dropped: [], problems: [], ...given }) },
      scope,
    );
  return { clock, first, others, listing, report };
}

test.each([1, 2, 3])('seed %i: pages have the newest unexpired report of each agent once', async (seed) => {
  const random = new SeededRandom(seed);
  const { clock, first, others } = createBrokers();
  const expected = new Map<string, number>();
  for (let second = 0; second < 100; second++) {
    await clock.advance(1_000);
    const hostId = `h${randomBelow(random, 40)}`;
    const data = Buffer.alloc(1 + randomBelow(random, 600_000), second);
    [first, ...others][randomBelow(random, 3)]?.store({ hostId, instance: 0, data }, HostScope.ALL);
    if (second >= 40) expected.set(hostId, second);
  }
  const listed: string[] = [];
  let after = '';
  do {
    const { agents, next } = await first.list({ after, isLocal: false });
    listed.push(...agents.map(({ hostId, data }) => `${hostId} ${data[0]}`));
    after = next;
  } while (after !== '');
  expect(listed).toEqual(Array.from(expected, (entry) => entry.join(' ')).sort());
});

test('the scopes of the reader and of the agent apply', async () => {
  const { listing, report } = createBrokers();
  const dropped = [{ scrapePool: 'j', count: 2, listed: [{ __address__: 'db-2' }] }];
  await report('central', {
    active: [targetAt('http://web-1'), targetAt('http://db-1')],
    dropped,
    problems: ['no Consul'],
  });
  await report('db-1', { active: [targetAt('http://web-2')] }, new HostScope(['db-1']));
  await expect(report('central', {}, new HostScope(['db-1']))).rejects.toMatchObject({
    code: 'permission_denied',
  });
  const scoped = await listing.list(new HostScope(['web-*']), ANY);
  expect(scoped.data.activeTargets).toMatchObject([{ scrapeUrl: 'http://web-1/metrics' }]);
  expect(JSON.stringify(scoped)).not.toMatch(/db-|central|Consul/);
  expect(await listing.list(HostScope.ALL, ANY)).toMatchObject({
    data: { activeTargets: { length: 3 }, droppedTargets: { length: 1 }, droppedTargetCounts: { j: 2 } },
    warnings: ['agent central: no Consul'],
  });
});

test('an unreachable broker, a corrupt report and an oversized report each become a warning', async () => {
  const { first, others, listing, report } = createBrokers();
  Object.assign(others[0] as object, { list: () => Promise.reject(new Error('down')) });
  first.store({ hostId: 'a', instance: 0, data: Buffer.from('text') }, HostScope.ALL);
  await report('b', { active: [{ ...targetAt('http://b'), discoveredLabels: { x: 'x'.repeat(2 ** 24) } }] });
  const { data, warnings } = await listing.list(HostScope.ALL, ANY);
  expect(data.activeTargets).toHaveLength(1);
  expect(warnings?.join()).toMatch(/did not respond.*agent a: .*decoded.*agent b: 1 of 1 targets/);
});

test('secrets in URLs, parameters and discovered labels are hidden', () => {
  expect(targetAt('http://u:s3@a/probe?module=icmp&key=s3&s3&target=u:s3@b').scrapeUrl).toBe(
    'http://a/probe?module=icmp&key=xxxxx&xxxxx=xxxxx&target=b',
  );
  const labels = withoutSecrets({
    __param_key: 's3',
    __meta_url: 'https://u:s3@sd/?t=s3',
    __meta_kubernetes_pod_annotation_kubectl_kubernetes_io_last_applied_configuration: 's3',
    owner: 'ops@example.org',
  });
  expect(Object.values(labels)).toEqual(['xxxxx', 'https://sd/', 'xxxxx', 'ops@example.org']);
});
