import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { HEARTBEAT } from '../heartbeat.ts';
import { LabelFilter } from '../silences/label-filter.ts';
import { AlertRoutes } from './alert-routes.ts';
import type { ApiReceiver } from './receiver.ts';

function routesTo(...fields: Omit<ApiReceiver, 'name' | 'post'>[]): AlertRoutes {
  const receivers = fields.map((own) => ({ name: 'team', post: async () => undefined, ...own }));
  const notifier = { receivers, inhibitions: { findSources: async () => new Map() } };
  return new AlertRoutes({ notifier, clock: new FakeClock(), externalLabels: { site: 'eu' } });
}

test('a heartbeat is no receiver of alerts', () => {
  expect(routesTo().hasReceivers).toBe(false);
  expect(routesTo({ kind: 'heartbeat' }).hasReceivers).toBe(false);
  expect(routesTo({ kind: 'alertmanager' }).hasReceivers).toBe(true);
});

test.each([
  [{ team: 'web' }, false],
  [{ team: 'db' }, false],
  [{ team: 'mail' }, true],
  [{ team: 'web', site: 'us' }, true],
  [{ alertname: HEARTBEAT }, false],
])('the alert %j is unrouted: %s', (labels: Record<string, string>, isUnrouted) => {
  const routes = routesTo(
    { kind: 'heartbeat' },
    { kind: 'webhook', filter: new LabelFilter('team=web, site=eu') },
    { kind: 'alertmanager', relabel: (own) => (own['team'] === 'db' ? own : undefined) },
  );
  expect(routes.isUnrouted({ labels })).toBe(isUnrouted);
});

test('an Alertmanager is known even if its address is secret', () => {
  const routes = routesTo({ kind: 'alertmanager' });
  expect(routes.alertmanagerUrl).toBeUndefined();
  expect(routes.hasAlertmanager).toBe(true);
  expect(routesTo({ kind: 'heartbeat' }).hasAlertmanager).toBe(false);
});
