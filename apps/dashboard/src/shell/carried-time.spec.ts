import { expect, test } from 'vitest';
import { ALERTS, CLUSTER, DASHBOARDS, EXPLORE, FLEET, formatRoute, route, TOP } from '../route.ts';
import { withCarriedTime } from './carried-time.ts';

const links = (): string[] =>
  [FLEET, ALERTS, DASHBOARDS, CLUSTER].map((to) => formatRoute(withCarriedTime(to)));

test('a chosen range follows the user, and the default range of a view does not', () => {
  route.value = EXPLORE;
  expect(links()).toEqual(['/', '/alerts', '/dashboards', '/cluster']);
  route.value = { ...EXPLORE, range: '6h', frozen: { start: 1, end: 2 } };
  route.value = CLUSTER;
  expect(links()).toEqual([
    '/?from=1&to=2',
    '/alerts?range=6h&from=1&to=2',
    '/dashboards?range=6h&from=1&to=2',
    '/cluster',
  ]);
  route.value = { ...TOP, range: '1h' };
  route.value = FLEET;
  expect(links()).toEqual(['/', '/alerts?range=1h', '/dashboards?range=1h', '/cluster']);
});
