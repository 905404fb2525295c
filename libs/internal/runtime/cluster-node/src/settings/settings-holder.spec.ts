import {
  SourceOfTruth,
  CONFIG_PREFIX,
  ConfigReader,
  ConfigWriter,
  MemoryCopy,
} from '@ringwatch/config-store';
import { EmbeddedConsul } from '@ringwatch/consul-client';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { SettingsHolder } from './settings-holder.ts';

let kv: EmbeddedConsul;
let reader: ConfigReader;
let settings: SettingsHolder;

beforeEach(async () => {
  kv = await EmbeddedConsul.open({});
  reader = new ConfigReader({ kv });
  onTestFinished(async () => {
    await reader.close();
    await kv.close();
  });
  settings = new SettingsHolder(reader);
  await reader.start();
});

test('the defaults apply, and are reported as such, when there is no document', () => {
  expect(settings.describe()).toMatchObject({ intervalMs: 1_000, source: 'none', version: '0-0' });
  expect(settings.check()).toEqual({ state: 'ok' });
});

test("a route's shorter retention applies to its own hosts only", async () => {
  const writer = new ConfigWriter({ authority: new SourceOfTruth(kv), copy: new MemoryCopy() });
  await writer.put('brokers', 'settings', { historyRetentionMs: 7_200_000 });
  await expect.poll(() => settings.keptMsMin).toBe(7_200_000);
  await writer.put('routes', 'raw', { hosts: 'db-*', storageCluster: 'main', layout: 'raw' });
  await expect.poll(() => settings.keptMsMin).toBe(900_000);
  expect([settings.keptMsOf('db-1'), settings.keptMsOf('web-1')]).toEqual([900_000, 7_200_000]);
  expect(settings.current.limits.pastMaxMs).toBe(86_400_000);
  // The embedded store ignores layouts.
  expect(new SettingsHolder(reader, false).keptMsOf('db-1')).toBe(7_200_000);
});

test("the embedded store accepts the history that a route's longer retention keeps", async () => {
  const embedded = new SettingsHolder(reader, false);
  const writer = new ConfigWriter({ authority: new SourceOfTruth(kv), copy: new MemoryCopy() });
  const keptMs = 90 * 86_400_000;
  await writer.put('routes', 'long', { hosts: 'db-*', storageCluster: 'main', historyRetentionMs: keptMs });
  await expect.poll(() => embedded.keptMsOf('db-1')).toBe(keptMs);
  expect(embedded.retention).toEqual([
    { hosts: 'db-*', keptMs },
    { hosts: '*', keptMs: embedded.current.historyRetentionMs },
  ]);
});

test('routes set the rounding of values, for the embedded store too', async () => {
  const writer = new ConfigWriter({ authority: new SourceOfTruth(kv), copy: new MemoryCopy() });
  const route = { hosts: 'db-*', storageCluster: 'second' };
  await writer.put('storage-clusters', 'second', { mode: 'standalone', addresses: ['10.0.0.1:6379'] });
  await writer.put('routes', 'databases', route);
  await expect.poll(() => settings.routing().routes).toEqual([{ hosts: 'db-*', cluster: 'second' }]);
  expect(settings.localRouting()).toBeUndefined();
  await writer.put('routes', 'databases', { ...route, digits: 6 });
  await expect
    .poll(() => settings.localRouting()?.routes)
    .toEqual([{ hosts: 'db-*', cluster: 'main', digits: 6 }]);
  expect(settings.routing().routes).toEqual([{ hosts: 'db-*', cluster: 'second', digits: 6 }]);
});

test('readiness names an unreadable document, and the last valid settings stay in force', async () => {
  const writer = new ConfigWriter({ authority: new SourceOfTruth(kv), copy: new MemoryCopy() });
  await writer.put('brokers', 'settings', { intervalMs: 500 });
  await expect.poll(() => settings.describe()).toMatchObject({ intervalMs: 500, source: 'authority' });
  await kv.put(`${CONFIG_PREFIX}brokers/settings`, 'no JSON');
  await expect
    .poll(() => settings.check())
    .toMatchObject({
      state: 'degraded',
      detail: expect.stringMatching(/^authority: .*brokers\/settings/),
    });
  expect(settings.describe()).toMatchObject({ intervalMs: 500, version: expect.stringMatching(/^\d+-\d+$/) });
});
