import { EmbeddedConsul } from '@ringwatch/consul-client';
import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigStore, formatVersion } from '../index.ts';
import { DashboardIndex } from './dashboard-index.ts';
import { DashboardMirror, type DashboardSource } from './dashboard-mirror.ts';

const OUTAGE = new Fault('unavailable', 'config-sync is not responding');

async function openMirror() {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  const store = new ConfigStore({ kv });
  const index = new DashboardIndex(kv);
  const link: { fault?: Fault; reads: string[] } = { reads: [] };
  const source: DashboardSource = {
    list: () => (link.fault ? Promise.reject(link.fault) : index.list()),
    get: async (key) => {
      if (link.fault) throw link.fault;
      link.reads.push(key);
      const { version, value } = await store.get('dashboards', key);
      return { version: formatVersion(version), valueJson: JSON.stringify(value) };
    },
  };
  for (const key of ['a', 'b', 'c']) await store.put('dashboards', key, { title: key, rows: [] });
  const clock = new FakeClock();
  return { store, link, clock, mirror: new DashboardMirror(source, clock) };
}

test('a dashboard that no viewer has opened is served during an outage, with the cause', async () => {
  const { link, clock, mirror } = await openMirror();
  const stop = new AbortController();
  const running = mirror.run(stop.signal);
  await clock.advance(60_000);
  await expect.poll(() => link.reads).toEqual(['a', 'b', 'c']);
  const stale = { confirmedAtMs: clock.nowMs(), cause: OUTAGE.detail };
  link.fault = OUTAGE;
  await clock.advance(600_000);
  expect(await mirror.get('a', true)).toMatchObject({
    value: { valueJson: '{"rows":[],"title":"a"}' },
    stale,
  });
  expect(await mirror.list(true)).toMatchObject({ value: { length: 3 }, stale });
  stop.abort();
  await running;
});

test('a refresh confirms unchanged dashboards, loads changed ones and drops deleted ones', async () => {
  const { store, link, clock, mirror } = await openMirror();
  await mirror.refresh();
  await store.put('dashboards', 'b', { title: 'Renamed', rows: [] });
  await store.delete('dashboards', 'c');
  await clock.advance(1_000);
  await mirror.refresh();
  expect(link.reads).toEqual(['a', 'b', 'c', 'b']);
  link.fault = OUTAGE;
  expect((await mirror.get('a', true)).stale?.confirmedAtMs).toBe(clock.nowMs());
  expect((await mirror.get('b', true)).value.valueJson).toContain('Renamed');
  await expect(mirror.get('c', true)).rejects.toBe(OUTAGE);
});

test('the copy is served only on request, and hides no refusal', async () => {
  const { link, mirror } = await openMirror();
  await mirror.refresh();
  link.fault = OUTAGE;
  await expect(mirror.get('a')).rejects.toBe(OUTAGE);
  await expect(mirror.list()).rejects.toBe(OUTAGE);
  link.fault = new Fault('permission_denied', 'the certificate is revoked');
  await expect(mirror.get('a', true)).rejects.toBe(link.fault);
});
