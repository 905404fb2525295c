import { expect, test } from 'vitest';
import { fleetMetric } from './fleet-metrics.ts';
import { pastFleet, type PastResponses } from './past-fleet.ts';

const AT = 1_000;
const known = (hostId: string, firstSeen = 0) => ({ hostId, firstSeen, intervalMs: 1_000, labels: {} });
const report = (hostId: string, timestamp: number, idle: number, user: number) => {
  const metrics = { 'cpu_seconds_total{mode="idle"}': idle, 'cpu_seconds_total{mode="user"}': user };
  return { hostId, timestamp, intervalMs: 1_000, labels: { rack: `r${timestamp}` }, metrics };
};
const answers: PastResponses = {
  reports: [report('a', AT, 10.75, 5.25), report('a', AT - 1, 10, 5), report('b', AT - 2, 1, 1)],
  missing: [],
  known: [known('a'), known('b'), known('silent'), known('new', AT + 1)],
};

/** Value and status of each host. */
function shown(given: PastResponses): unknown[] {
  const { store } = pastFleet(fleetMetric('cpu'), AT, given);
  const { nowMs } = store.time;
  return store.hosts().map((host) => [host.id, host.value, store.statusOf(host, nowMs.value)]);
}

test('rates and statuses are computed as of the selected time', () => {
  expect(shown(answers)).toEqual([
    ['a', 0.25, 'online'],
    ['b', undefined, 'late'],
    ['silent', undefined, 'offline'],
  ]);
});

test('labels come from the newest report, and ages are relative to the selected time', () => {
  const { store } = pastFleet(fleetMetric('cpu'), AT, answers);
  const hosts = store.hosts();
  expect(hosts[0]?.labels).toEqual({ rack: 'r1000' });
  expect(hosts.map((host) => store.ageOf(host))).toEqual(['0 s before', '2 s before', '–']);
});

test('hosts without a report are not shown as offline if the response is partial', () => {
  const missing = ['history: the store does not answer'];
  expect(shown({ ...answers, missing })).toHaveLength(2);
  expect(pastFleet(fleetMetric('cpu'), AT, { ...answers, missing }).missing).toEqual([
    ...missing,
    'one host is not shown because data is missing',
  ]);
});
