import { expect, test } from 'vitest';
import { compileAlertFilter } from './alert-filter.ts';
import type { Panel } from './schema.ts';

const SCOPE = new Map([['job', { options: [{ value: 'a.i' }, { value: 'db' }] }]]);
const ALERTS = [
  { state: 'firing', labels: { alertname: 'ApiDown', job: 'api' } },
  { state: 'pending', labels: { alertname: 'DiskFull', job: 'db' } },
];

test.each<[Panel['alerts'], string[]]>([
  [undefined, ['api', 'db']],
  [{ selector: '{job=~".*"}' }, ['api', 'db']],
  [{ selector: '{job=~"$job"}' }, ['db']],
  [{ selector: 'job!="db", team=""' }, ['api']],
  [{ name: 'DOWN' }, ['api']],
  [{ state: 'pending' }, ['db']],
])('the filter %j lists the alerts of %j', (alerts, jobs) => {
  const listed = ALERTS.filter(compileAlertFilter({ alerts }, SCOPE));
  expect(listed.map(({ labels }) => labels.job)).toEqual(jobs);
});

test('an invalid selector is an error, not an empty list', () => {
  expect(() => compileAlertFilter({ alerts: { selector: '{job=' } }, SCOPE)).toThrow('unexpected');
});
