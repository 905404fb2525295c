import { expect, test } from 'vitest';
import { StorageRoutes } from './storage-routes.ts';

const toSecond = [{ hosts: 'db-*', cluster: 'second' }];
const toThird = [
  { hosts: 'db-1', cluster: 'main' },
  { hosts: 'db-*', cluster: 'third' },
];

function changed(): StorageRoutes {
  const routes = new StorageRoutes();
  routes.change({ since: 10, sinceMs: 1_000, routes: toSecond });
  routes.change({ since: 20, sinceMs: 2_000, routes: toThird });
  return routes;
}

test('the first matching route at the log index of the report applies', () => {
  const routes = changed();
  const at = (index: number): string[] =>
    ['db-1', 'db-2', 'web-1'].map((host) => routes.clusterAt(host, index));
  expect(at(9)).toEqual(['main', 'main', 'main']);
  expect(at(19)).toEqual(['second', 'second', 'main']);
  expect(at(Infinity)).toEqual(['main', 'third', 'main']);
  expect(routes.clustersOf('db-1')).toEqual(['main', 'second']);
  expect(routes.clustersOf('db-2')).toEqual(['main', 'second', 'third']);
});

test('old routes are dropped once neither the log nor the history holds reports routed by them', () => {
  const routes = changed();
  routes.trim(20, 1_500);
  expect(routes.clustersOf('db-2')).toEqual(['second', 'third']);
  routes.trim(19, 5_000);
  expect(routes.clusters).toEqual(['main', 'second', 'third']);
  routes.trim(20, 5_000);
  expect(routes.clusters).toEqual(['main', 'third']);
  expect(new StorageRoutes(routes.periods).clustersOf('db-2')).toEqual(['third']);
});

test('a storage tier is not queried for data that has expired there', () => {
  const routes = changed();
  const longerAgo = (endMs: number, nowMs: number): boolean => nowMs - endMs > 500;
  const at = (nowMs: number): string[] =>
    routes.historiesOf('db-2', (_, { sinceMs }) => longerAgo(sinceMs, nowMs));
  expect([at(1_200), at(1_600), at(9_000)]).toEqual([
    ['main', 'second', 'third'],
    ['second', 'third'],
    ['third'],
  ]);
});

test('the rounding precision of current and previous routes is tracked', () => {
  const routes = changed();
  expect([routes.areRounding, routes.digitsAt('db-2', Infinity)]).toEqual([false, undefined]);
  routes.change({ since: 30, sinceMs: 3_000, routes: [{ hosts: 'db-*', cluster: 'third', digits: 6 }] });
  routes.change({ since: 40, sinceMs: 4_000, routes: toThird });
  expect([29, 30, 40].map((index) => routes.digitsAt('db-2', index))).toEqual([undefined, 6, undefined]);
  expect([routes.areRounding, [...routes.digitsOf('db-2')]]).toEqual([true, [undefined, 6]]);
  routes.trim(40, 5_000);
  expect(routes.areRounding).toBe(false);
});

test('setting the same routes again changes nothing', () => {
  const routes = changed();
  expect(routes.change({ since: 30, sinceMs: 3_000, routes: toThird })).toBe(false);
  expect(routes.since).toBe(20);
});
