import { ConfigReader } from '@ringwatch/config-store';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { DEFAULT_LIMITS, LIMITS_CEILING } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { RESTORE_LEASE_MS, RestoreMode } from './restore-mode.ts';
import { SettingsHolder } from '../settings.ts';

test('the limits are lifted while the lease is renewed, and return when it expires', async () => {
  const clock = new FakeClock();
  const settings = new SettingsHolder(new ConfigReader({}));
  const { keptMsMin } = settings;
  const mode = new RestoreMode(settings, clock, silentLogger, async () => undefined);
  for (let i = 0; i < 3; i++) {
    mode.renew();
    await clock.advance(RESTORE_LEASE_MS - 1);
  }
  expect(settings.current.limits).toMatchObject({
    newHostsPerHourMax: LIMITS_CEILING.newHostsPerHourMax,
    futureMaxMs: DEFAULT_LIMITS.futureMaxMs,
    jsonDepthMax: DEFAULT_LIMITS.jsonDepthMax,
  });
  expect(settings.current.limits.pastMaxMs).toBeGreaterThan(400 * 86_400_000);
  expect(settings.retention).toEqual([{ hosts: '*', keptMs: keptMsMin }]);
  await clock.advance(1);
  expect([settings.current.limits, settings.keptMsMin]).toEqual([DEFAULT_LIMITS, keptMsMin]);
});

test('a restore is settled once when it ends or its lease expires, but not at a shutdown', async () => {
  const clock = new FakeClock();
  let settled = 0;
  const settings = new SettingsHolder(new ConfigReader({}));
  const mode = new RestoreMode(settings, clock, silentLogger, async () => {
    settled++;
  });
  mode.renew();
  mode.end();
  mode.end();
  expect(settled).toBe(1);
  mode.renew();
  await clock.advance(RESTORE_LEASE_MS);
  expect(settled).toBe(2);
  mode.renew();
  mode.close();
  expect(settled).toBe(2);
});

test('a restore raises the limit on future timestamps only for its own duration', () => {
  const settings = new SettingsHolder(new ConfigReader({}));
  const mode = new RestoreMode(settings, new FakeClock(), silentLogger, async () => undefined);
  for (const futureMs of [0, 1e10, 0]) mode.renew(futureMs);
  expect(settings.current.limits.futureMaxMs).toBe(1e10);
  mode.end();
  mode.renew();
  expect(settings.current.limits.futureMaxMs).toBe(DEFAULT_LIMITS.futureMaxMs);
});
