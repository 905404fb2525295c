import { HostSource, HostStatus, type Host, type ListHostsRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { readRetirements, restoreRetirements, type BackupRetirement } from './retirement-copy.ts';

const RETIRED: BackupRetirement = { hostId: 'old', by: 'ann', atMs: 9_000, firstSeenMs: 1, latestMs: 5_000 };

function hostWith(fields: Partial<Host>): Host {
  const times = { firstSeenMs: 20_000, lastSeenMs: 20_000, intervalMs: 1_000, latestTimestamp: 5 };
  return { hostId: 'old', status: HostStatus.OFFLINE, labels: {}, ...times, ...fields };
}

/** Lists one host per page, whatever the filter. */
function clusterWith(hosts: readonly Host[], refusal?: Fault) {
  const retired: string[] = [];
  const listHosts = async ({ after }: ListHostsRequest) => {
    const next = Number(after) + 1;
    const nextAfter = next < hosts.length ? String(next) : '';
    return { hosts: hosts.slice(next - 1, next), nextAfter, total: hosts.length, completeness: undefined };
  };
  const retireHost = async ({ hostId }: { hostId: string }) => {
    if (refusal !== undefined) throw refusal;
    retired.push(hostId);
    return {};
  };
  return { retired, listHosts, retireHost };
}

test('a backup has the retirements of the wanted hosts', async () => {
  const mark = { retiredAtMs: 9_000, retiredBy: 'ann', firstSeenMs: 1 };
  const hosts = [hostWith({ hostId: 'live' }), hostWith({ ...mark, hostId: 'other' }), hostWith(mark)];
  const lines: string[] = [];
  const pages = readRetirements(clusterWith(hosts), (hostId) => hostId !== 'other', expect.unreachable);
  for await (const page of pages) lines.push(...page);
  expect(lines.map((line) => JSON.parse(line))).toEqual([RETIRED]);
});

test.each<[string, Partial<Host>, string[], number]>([
  ['a restored host is retired', {}, ['old'], 1],
  ['a retired host stays as it is', { retiredAtMs: 30_000 }, [], 1],
  ['a host with a report after its retirement stays active', { latestTimestamp: 10 }, [], 0],
  ['a host that has returned in the original cluster stays active', { firstSeenMs: 1 }, [], 0],
  ['failing scrapes are no return', { latestTimestamp: 10, source: HostSource.SAMPLES }, ['old'], 1],
])('%s', async (_, fields, retired, count) => {
  const cluster = clusterWith([hostWith({ hostId: 'live' }), hostWith(fields)]);
  expect(await restoreRetirements(cluster, [RETIRED])).toEqual({ count, gaps: [] });
  expect(cluster.retired).toEqual(retired);
});

test('a refused retirement is a gap', async () => {
  const cluster = clusterWith([hostWith({})], new Fault('permission_denied', 'a right is missing'));
  const { gaps } = await restoreRetirements(cluster, [RETIRED]);
  expect(gaps).toEqual(['cannot restore up to 1 retirement: a right is missing']);
});
