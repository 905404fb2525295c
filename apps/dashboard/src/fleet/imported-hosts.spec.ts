import { signal } from '@preact/signals';
import { expect, test } from 'vitest';
import { fleetMetric } from './fleet-metrics.ts';
import { FleetStore } from './fleet-store.ts';
import { NO_IMPORTED_HOSTS, type ImportedHosts } from './imported-hosts.ts';

const IMPORTED: ImportedHosts = {
  machines: new Map([['a', { status: 'late', seenAtMs: 1, labels: {} }]]),
  values: new Map([['a', new Map([['load', 2]])]]),
  warnings: [],
};

function storeWithMachine(): FleetStore {
  const context = { cutOffSinceMs: undefined, heardAtMs: 0 };
  const store = new FleetStore(fleetMetric('load'), () => context, { nowMs: signal(0), isPast: false });
  store.setImported(IMPORTED);
  return store;
}

const shown = (store: FleetStore): unknown[] =>
  store.hosts().map((host) => [host.id, host.value, store.statusOf(host, 0)]);

test('a machine without reports survives a snapshot, and leaves with the list of hosts', () => {
  const store = storeWithMachine();
  store.reset();
  expect(shown(store)).toEqual([['a', 2, 'late']]);
  store.setImported(NO_IMPORTED_HOSTS);
  expect(shown(store)).toEqual([]);
});

test('its status is unknown while the queries fail', () => {
  const store = storeWithMachine();
  store.setImported(IMPORTED, true);
  expect(shown(store)).toEqual([['a', 2, 'unknown']]);
});

test('its first report replaces its value and its status', () => {
  const store = storeWithMachine();
  store.receive([], [{ host: 'a', timestamp: 0, keys: ['load1'], values: [5], seenAtMs: 0, older: false }]);
  store.setImported({ ...IMPORTED });
  expect(shown(store)).toEqual([['a', 5, 'online']]);
});
