import { expect, test } from 'vitest';
import { activeAlerts, alertMatches, firingByHost } from './active-alerts.ts';
import type { Alert } from './rules-api.ts';

function alertOf(id: string, state: Alert['state'], severity: string, minute: number): Alert {
  const labels = { id, severity, ...(id !== 'old' && { instance: 'web-1' }) };
  return { labels, annotations: { summary: 'Disk full' }, state, activeAt: `2026-01-01T00:0${minute}:00Z` };
}

const alerts = [
  alertOf('pending', 'pending', 'critical', 5),
  alertOf('info', 'firing', 'info', 4),
  alertOf('custom', 'firing', 'ticket', 3),
  alertOf('old', 'firing', 'critical', 1),
  alertOf('new', 'firing', 'Critical', 2),
];
const rule = { name: 'A', query: 'x', duration: 0, labels: {}, annotations: {}, health: 'ok' } as const;
const active = activeAlerts([{ name: 'g', rules: [{ ...rule, alerts }, rule] }]);
const idsOf = (some: readonly Alert[] = []) => some.map(({ labels }) => labels['id']);

test('alerts are ordered by state, severity and age', () => {
  expect(idsOf(active)).toEqual(['new', 'old', 'custom', 'info', 'pending']);
});

test('only firing alerts with the label instance mark a host', () => {
  const byHost = firingByHost(active);
  expect([...byHost.keys()]).toEqual(['web-1']);
  expect(idsOf(byHost.get('web-1'))).toEqual(['new', 'custom', 'info']);
});

test('an alert matches if every word is in its state, labels or annotations', () => {
  const found = (find: string) => idsOf(active.filter((alert) => alertMatches(alert, find)));
  expect(found(' severity=critical DISK firing ')).toEqual(['new', 'old']);
  expect(found('')).toHaveLength(alerts.length);
  expect(found('memory')).toEqual([]);
});
