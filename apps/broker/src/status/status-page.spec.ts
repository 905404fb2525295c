import type { Cluster } from '@ringwatch/contracts';
import { expect, test } from 'vitest';
import { statusPage } from './status-page.ts';

test('the page lists brokers, partitions and failed checks, and escapes markup', () => {
  const member = { state: 'active', sinceMs: 0, silentMs: 0, weight: 1, version: 1, inMaintenance: true };
  const cluster: Cluster = {
    id: 'ours',
    leader: 'a',
    version: 1,
    movesPaused: false,
    copyBytesPerSecond: 0,
    foundBy: '',
    voters: [],
    epoch: 1,
    members: [{ ...member, id: 'a', zone: '<b>&', addresses: { http: 'a:7101' } }],
    partitions: [{ leader: 'a', replicas: ['a'], wanted: ['a'], hosts: 7 }],
  };
  const page = statusPage('a', cluster, { log: { state: 'degraded', detail: 'no room' } });
  expect(page).toContain('<h1>Broker a:7101</h1>');
  expect(page).toContain('<td>log</td><td>degraded</td><td>no room</td>');
  expect(page).toContain('<td>0</td><td>a:7101</td><td>a:7101</td><td>7</td>');
  expect(page).toContain('<td>a:7101</td><td>maintenance</td><td>&lt;b>&amp;</td>');
});
