/** Assertions that a running system holds a fixture's data of cluster version 9. */
import type { BrokerQueries } from '@ringwatch/broker-client';
import { expect, onTestFinished, vi } from 'vitest';
import type { Launched } from '../launcher.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { scrape } from '../scrape.ts';
import type { Fixture, Version9Data } from './fixture.ts';
import { startReceivers, type FixtureReceivers } from './fixture-receivers.ts';
import { NOW } from './fixture-reports.ts';
import { historyOf, WAIT } from './read-back.ts';
import { storedPoints, writtenPoints } from './version-7-read-back.ts';
import * as series from './version-9-series.ts';
import { BACKUP_SCHEDULE, NOTIFIED_RECEIVER, readDeliveries, readHaPairs } from './version-9-state.ts';

const ADDED_RECEIVER = 'added';

/** Blocks serve exactly the sealed reports, and the samples that no deletion covers. */
export async function expectSealed(broker: BrokerQueries, { sealed }: Version9Data): Promise<void> {
  const selector = `{job="${series.SEALED_JOB}"}`;
  const timeMs = series.SEALED_RANGE.end * 1_000;
  expect(await storedPoints(broker, selector, timeMs)).toEqual(writtenPoints(sealed));
  const query = {
    expression: `${selector}[2h]`,
    startMs: timeMs,
    endMs: timeMs,
    explain: true,
    noCache: true,
  };
  const { explanation = '{}' } = await broker.query(query);
  const { tiers } = JSON.parse(explanation) as { tiers: { blocks: number } };
  expect(tiers.blocks).toBeGreaterThan(0);
  const reports = await vi.waitUntil(
    () => historyOf(broker, series.REPORTING_HOST, series.SEALED_RANGE),
    WAIT,
  );
  expect(reports).toEqual(series.sealedReports());
}

/** Gives the processes of the current test the release's receiver, and a new one that waits longer. */
export async function useReceivers({ folder }: Fixture): Promise<FixtureReceivers> {
  const receivers = await startReceivers(folder, { [NOTIFIED_RECEIVER]: '0s', [ADDED_RECEIVER]: '1s' });
  onTestFinished(receivers.close);
  vi.stubEnv('RINGWATCH_RECEIVERS', receivers.file);
  return receivers;
}

/** The release's messages are listed, and only the new receiver is notified of the firing alert. */
export async function expectDeliveries(
  system: Launched,
  { deliveries }: Version9Data,
  { notified }: FixtureReceivers,
): Promise<void> {
  await expect.poll(() => notified, WAIT).toContain(ADDED_RECEIVER);
  expect(notified).not.toContain(NOTIFIED_RECEIVER);
  expect(deliveries).toMatchObject([{ isDelivered: true, firing: 2 }]);
  await expect.poll(() => readDeliveries(new URL(system.url).origin), WAIT).toEqual(deliveries);
}

/** The HA pair has its first sample and its replicas, and the backup is still scheduled. */
export async function expectControlState(system: Launched, { haPairs }: Version9Data): Promise<void> {
  expect(haPairs).toMatchObject([{ first: { timeMs: NOW * 1_000 } }]);
  expect(await readHaPairs(system.broker)).toEqual(haPairs);
  const [intervalSeconds] = await scrape(system.broker, 'ringwatch_backup_interval_seconds');
  expect(intervalSeconds).toBe(BACKUP_SCHEDULE.everyMs / 1_000);
}

export async function expectDropRule(system: Launched, broker: BrokerQueries): Promise<void> {
  const written = [series.DROPPED_METRIC, 'accepted'].map((name) => ({
    labels: { __name__: name, instance: 'filtered:9100', job: 'filtered' },
    timesMs: [NOW * 1_000],
    values: [1],
  }));
  await remoteWrite(system.broker, encodeWriteRequest(written));
  expect(await storedPoints(broker, '{job="filtered"}')).toEqual(writtenPoints(written.slice(1)));
}
