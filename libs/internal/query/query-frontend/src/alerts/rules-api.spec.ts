import { HostScope } from '@ringwatch/access';
import { ClusterWatch, SilenceIndex } from '@ringwatch/alerting';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test, vi } from 'vitest';
import { Parameters } from '../parameters.ts';
import { RulesApi } from './rules-api.ts';

const rule = (name: string) => ({ name, alerts: [{ labels: { alertname: name } }] });
const groups = [
  { name: 'one', file: 'built-in', rules: [rule('A'), rule('B'), { name: 'r' }] },
  { name: 'two', file: 'alert-rules', rules: [{ ...rule('C'), labels: { team: 'db' } }] },
];

function setUp() {
  const getRules = vi.fn<(request: object) => Promise<{ data: string; warnings: string[] }>>(async () => ({
    data: JSON.stringify({ groups }),
    warnings: [],
  }));
  const options = { probe: async () => 'ok' as const, notify: () => undefined, gateway: 'gw', intervalMs: 1 };
  const api = new RulesApi(
    { getRules },
    new ClusterWatch({ ...options, clock: new FakeClock() }),
    new SilenceIndex(() => [], new FakeClock()),
  );
  const get = (listing: 'rules' | 'alerts', query = '', scope = HostScope.ALL) =>
    api.respond(listing, {
      parameters: new Parameters(`?${query}`),
      scope,
      signal: new AbortController().signal,
    }) as Promise<{
      data: { groups: typeof groups; groupNextToken?: string; alerts: { labels: { alertname: string } }[] };
    }>;
  return { getRules, get };
}

test.each([
  ['', 'A B r C RingwatchNoBrokerReachable RingwatchQuorumLost'],
  ['rule_name[]=B&rule_name[]=C', 'B C'],
  ['rule_group[]=one&type=alert', 'A B'],
  ['file[]=alert-rules', 'C'],
  ['type=record', 'r'],
  ['match[]={team="web"}&match[]={team=~"d.",constructor=""}', 'C'],
  ['match[]={team="db",tier="1"}', ''],
  ['group_limit=1', 'A B r'],
  ['group_limit=1&rule_name[]=C', 'C'],
])('/rules?%s lists %s', async (query, names) => {
  const { data } = await setUp().get('rules', query);
  expect(data.groups.flatMap(({ rules }) => rules.map(({ name }) => name)).join(' ')).toBe(names);
});

test('/alerts lists the alerts of all rules, and /rules can omit them', async () => {
  const { get } = setUp();
  expect((await get('alerts')).data.alerts.map(({ labels }) => labels.alertname)).toEqual(['A', 'B', 'C']);
  const { rules } = (await get('rules', 'exclude_alerts=true')).data.groups[0]!;
  expect(rules).toEqual([{ name: 'A', alerts: [] }, { name: 'B', alerts: [] }, { name: 'r' }]);
  await expect(get('rules', 'type=other')).rejects.toThrow('use alert or record');
});

test("a restricted token's patterns go to the broker, and it sees no rule of the gateway", async () => {
  const { get, getRules } = setUp();
  expect((await get('rules', '', new HostScope(['web-*']))).data).toEqual({ groups });
  expect(getRules.mock.calls[0]![0]).toEqual({
    onlyHosts: { patterns: ['web-*'] },
    omitsAlerts: false,
    acceptsGzip: true,
  });
});

test('the pages of /rules have each group once', async () => {
  const { get } = setUp();
  const { data: first } = await get('rules', 'group_limit=2');
  const { data: last } = await get('rules', `group_limit=2&group_next_token=${first.groupNextToken}`);
  expect([...first.groups, ...last.groups]).toEqual((await get('rules')).data.groups);
  expect(last).not.toHaveProperty('groupNextToken');
});

test.each([
  ['group_limit=0', 'group_limit'],
  ['group_limit=x', 'group_limit'],
  ['group_next_token=a', 'group_limit'],
  ['group_limit=1&group_next_token=a', 'group_next_token'],
  ['match[]={', 'match[]'],
])('/rules?%s is refused', async (query, name) => {
  await expect(setUp().get('rules', query)).rejects.toThrow(`invalid parameter "${name}"`);
});
