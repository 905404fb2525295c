import { HostScope } from '@ringwatch/access';
import { expect, test } from 'vitest';
import { PastAlerts, type RuleVersion } from './past-alerts.ts';

const summary = '{{ $labels.instance }} has {{ $value | humanize }}';
const documentOf = (threshold: number, more = {}) =>
  ({ expression: `queue > ${threshold}`, severity: 'info', summary, ...more }) as const;
const CURRENT = { name: 'Queue', query: 'queue > 20', duration: 0, labels: {}, annotations: { summary } };
const FIRST = { atMs: 10_000, value: documentOf(5) };

/** The hosts `a` and `b` have the values 9,000 and 7. The last evaluation was at second 99.5. */
function read(versions: readonly RuleVersion[] | undefined, { name = 'Queue', instance = 'a' } = {}) {
  const result = [
    { metric: { __name__: 'queue', instance: 'b' }, values: [[100, '7']] },
    { metric: { __name__: 'queue', instance: 'a' }, values: [[100, '9000']] },
  ];
  const evaluation = [{ metric: {}, values: [[100, '99.5']] }];
  const value = versions?.[0]?.value;
  return new PastAlerts({ listAlertingRules: async () => [CURRENT] }, {}).read(
    { matchers: `alertname="${name}", instance="${instance}", severity="info"`, time: 100 },
    {
      scope: HostScope.ALL,
      signal: new AbortController().signal,
      queryRange: async (form) => {
        const isTime = form.get('query')?.startsWith('timestamp(ALERTS');
        return { data: { resultType: 'matrix', result: isTime ? evaluation : result } as never };
      },
      documents: versions && {
        list: async () => (value === undefined ? [] : [{ key: name, value }]),
        readVersions: async () => versions,
      },
    },
  );
}

test.each([
  ['edited', { atMs: 200_000, value: documentOf(20) }, 'Queue'],
  ['edited just after its evaluation', { atMs: 99_800, value: documentOf(20) }, 'Queue'],
  ['disabled', { atMs: 200_000, value: documentOf(20, { disabled: true }) }, 'Queue'],
  ['renamed', { atMs: 200_000, value: documentOf(20, { name: 'Backlog' }) }, undefined],
  ['deleted', { atMs: 200_000 }, undefined],
])('an alert has the rule and the text of its time, after the rule was %s', async (_, latest, key) => {
  const { rule, isPastRule, annotations } = await read([latest, FIRST]);
  expect([rule?.query, rule?.key, isPastRule]).toEqual(['queue > 5', key, true]);
  expect(annotations).toEqual({ summary: 'a has 9k' });
});

test('a built-in rule applies to the time before its first edit', async () => {
  const { rule } = await read([{ atMs: 200_000, value: documentOf(20) }], { name: 'CheckFailing' });
  expect(rule).toMatchObject({ key: 'CheckFailing', query: 'probe_success == 0' });
});

test.each([
  ['a caller that may not read versions', undefined],
  ['an alert that precedes the recorded versions', [{ atMs: 200_000, value: documentOf(20) }]],
])('%s gets the current rule, marked as such', async (_, versions) => {
  expect(await read(versions)).toEqual({
    rule: CURRENT,
    isPastRule: false,
    annotations: { summary: 'a has 9k' },
  });
});

test('no text shows a value that is unknown', async () => {
  const value = documentOf(5, { annotations: { runbook: 'See {{ $labels.instance }}', plain: 'Call' } });
  const { annotations } = await read([{ atMs: 10_000, value }], { instance: 'gone' });
  expect(annotations).toEqual({ runbook: 'See gone', plain: 'Call' });
});
