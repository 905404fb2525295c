/** The rules, routes and revisions that a release of cluster version 7 is given when a fixture is written. */
import { NOW, type Sample } from './fixture-reports.ts';

export const RECORDED_METRIC = 'job:queue_depth:sum';
/** The state that the two alerts of each rule have when the release stops. */
export const ALERT_STATES: Readonly<Record<string, string>> = {
  QueueFiring: 'firing',
  QueuePending: 'pending',
};

/** The range keeps the conditions true, however long the writer and the tests take. */
export const DEPTH = 'last_over_time(queue_depth{instance=~"app-.*"}[1h])';
const RULE = { group: 'queues', intervalMs: 2_000, severity: 'warning' };
const ALERT = { ...RULE, expression: `${DEPTH} > 0`, summary: '{{ $labels.instance }} has a backlog' };

/** A write of the document `family/key`. Without a value, it is a deletion. */
export type Revision = readonly [name: string, value?: object];

/** @param storageUrl a server of the writer. Storage discovery is off, so nothing connects to it. */
export function revisions(storageUrl: string): Revision[] {
  const table = { storageID: 'influx', db: 'system' };
  return [
    ['alert-rules/depth', { ...RULE, record: RECORDED_METRIC, expression: `sum by (job) (${DEPTH})` }],
    ['alert-rules/QueueFiring', { ...ALERT, order: 1, forMs: 2_000, keepFiringForMs: 60_000 }],
    ['alert-rules/QueuePending', { ...ALERT, order: 2, forMs: 86_400_000, labels: { team: 'web' } }],
    ['routes/rounded', { hosts: 'rounded-*', storageCluster: 'main', layout: 'packed', digits: 3 }],
    ['query-storages/influx', { type: 'influxdb', address: storageUrl }],
    ['query-routes/system.cpu', { ...table, measurement: 'cpu' }],
    ['query-routes/system.cpu', { ...table, measurement: 'cpu_summary', tagsKey: ['rack'] }],
    ['query-routes/system.disk', { ...table, measurement: 'disk' }],
    ['query-routes/system.disk'],
  ];
}

/** A report that the storage route rounds. */
export function routedReport(name: string): Sample {
  const report = { hostId: `rounded-${name}`, timestamp: NOW - 30 };
  return {
    sent: { ...report, metrics: { ratio: Math.PI } },
    expected: { ...report, metrics: { ratio: 3.14 } },
  };
}
