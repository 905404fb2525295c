import { expect, test } from 'vitest';
import { selectPeriods } from './alert-periods.ts';
import { chartedHosts } from './charted-hosts.ts';

test.each([
  ['sum(rate(cpu{instance="web-1:9100", job="node"}[5m]))', ['web-1']],
  [String.raw`max(load1{instance=~"(a\\.example:9100|b)"})`, ['a.example', 'b']],
  ['max(load1{host_name="c"}) / max(load1{instance=~"web.*"})', ['c']],
  ['max(load1{instance!="a", other_instance="b"})', []],
])('a chart of %s is about the hosts %j', (expr, hosts) => {
  expect(chartedHosts([{}], [expr])).toEqual(hosts);
});

test('the labels of the series name the hosts before the queries do', () => {
  expect(chartedHosts([{ instance: 'b:80' }, { instance: 'b:81' }], ['up{instance=~"a|b:8."}'])).toEqual([
    'b',
  ]);
});

test('a chart marks the alerts of its hosts, without heartbeats', () => {
  const period = (labels: Record<string, string>, isFiring = false) => ({
    labels: { alertname: 'Busy', ...labels },
    start: 10,
    end: 30,
    isFiring,
  });
  const periods = [
    period({ instance: 'a:80', severity: 'critical' }, true),
    period({ host_name: 'a' }),
    period({ instance: 'a', severity: 'none' }),
    period({ instance: 'b' }),
    period({}),
  ];
  expect(selectPeriods(periods, ['a'])).toMatchObject([
    { name: 'Busy', hostId: 'a', level: 'critical', start: 10, end: Infinity },
    { name: 'Busy', hostId: 'a', level: 'warning', start: 10, end: 30 },
  ]);
});
