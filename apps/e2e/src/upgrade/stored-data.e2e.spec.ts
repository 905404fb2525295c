/** The data folders of earlier releases read back whole under `npm start`, with no other command. */
// @module-tag redis
import { join } from 'node:path';
import type { BrokerQueries } from '@ringwatch/broker-client';
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { clusterAt } from '../cluster/cluster-state.ts';
import { launch, stopLaunchers } from '../launcher.ts';
import { BackupSystem } from '../storage/backup-system.ts';
import { appMain } from '../system.ts';
import { brokerNameOf, planBrokers } from './broker-group.ts';
import { BACKUP_FOLDER, type FixtureId, type Version9Data } from './fixture.ts';
import {
  RELEASES_BEFORE_VERSION_10,
  RELEASES_BEFORE_VERSION_11,
  RELEASES_BEFORE_VERSION_8,
  RELEASES_BEFORE_VERSION_9,
  REPORTS_ONLY_RELEASES,
  SINGLE_BROKER_RELEASE,
} from './fixture-reports.ts';
import { expectHistogramsAndDeltas } from './new-features.ts';
import {
  connect,
  expectAcknowledged,
  expectBuffered,
  expectSummaries,
  openFixture,
  WAIT,
} from './read-back.ts';
import { expectPromotedAttribute, expectRetirementsAndRetentions } from './version-10-read-back.ts';
import { expectBatch, expectBlocks, expectLauncherRecords, expectSettings } from './version-11-read-back.ts';
import { BLOCK_BATCH, WINDOW_BATCH } from './version-11-series.ts';
import {
  expectConfiguration,
  expectRecordedQueries,
  expectRules,
  expectSamples,
} from './version-7-read-back.ts';
import { ACTIVE_SILENCE, DASHBOARD } from './version-8-documents.ts';
import { expectDocuments, expectElection, expectLongSeries, expectRollups } from './version-8-read-back.ts';
import { ARCHIVED_HOURS, BUILT_HOURS } from './version-8-series.ts';
import { hasBuiltRollups } from './version-8-writer.ts';
import {
  expectControlState,
  expectDeliveries,
  expectDropRule,
  expectSealed,
  useReceivers,
} from './version-9-read-back.ts';

type Case = FixtureId & { readonly brokers: number };

const LAST_RELEASE = '0.5.0';
const RELEASES_WITH_BACKUPS = [LAST_RELEASE, '0.4.0', '0.3.0'];

const CASES: Case[] = [
  ...[LAST_RELEASE, ...RELEASES_BEFORE_VERSION_11].flatMap((release) =>
    (['embedded', 'redis'] as const).flatMap((store) =>
      (['clean', 'killed'] as const).map((stop) => ({ release, store, stop, brokers: 3 })),
    ),
  ),
  { release: SINGLE_BROKER_RELEASE, store: 'embedded', stop: 'killed', brokers: 1 },
];

/** `npm test` opens every format, on both stores in turn. */
function isQuick({ release, store, stop, brokers }: Case): boolean {
  if (release === SINGLE_BROKER_RELEASE) return brokers === 1;
  const releases = store === 'embedded' ? [LAST_RELEASE, '0.3.0', '0eb16cb'] : ['0.4.0', '0.2.0', '3ab8ab0'];
  return stop === 'killed' && releases.includes(release);
}

afterEach(stopLaunchers);
afterEach(stopAll);
afterEach(() => BackupSystem.destroyAll());

for (const one of CASES) {
  const { brokers: count, ...id } = one;
  const tags = isQuick(one) ? [] : ['full'];
  test(
    `${id.release}, ${id.store}, ${id.stop}: ${count} brokers have all stored data`,
    { tags },
    async () => {
      const fixture = await openFixture(id);
      const receivers = fixture.version9 && (await useReceivers(fixture));
      const flags = fixture.server === undefined ? [] : ['--redis', fixture.server.url];
      const system = await launch(
        '--data',
        fixture.data,
        ...flags,
        ...(count === 1 ? ['--brokers', '1'] : []),
      );
      const addresses = system.output().matchAll(/^ +broker\S* .* gRPC (\S+)/gm);
      const brokers = Array.from(addresses, ([, grpc]) => connect(grpc as string));
      expect(brokers).toHaveLength(count);
      await Promise.all(brokers.map((broker) => expectAcknowledged(broker, fixture)));
      for (const broker of brokers) {
        await expectSummaries(broker, fixture, id.release === SINGLE_BROKER_RELEASE ? undefined : 'hours');
        await expectBuffered(broker, fixture);
      }
      for (const [name, document] of Object.entries(fixture.documents)) {
        const response = await fetch(`${system.configSync}/api/v1/config/${name}`);
        const { hash, value } = document as Record<string, unknown>;
        expect(await response.json()).toEqual(expect.objectContaining({ hash, value }));
      }
      const { version7, version8, version9, version10, version11 } = fixture;
      expect(version7 === undefined).toBe(REPORTS_ONLY_RELEASES.includes(id.release));
      if (version7 !== undefined) {
        for (const broker of brokers) await expectSamples(broker, version7);
        await expectRecordedQueries(`${system.url}prometheus`, version7);
        await expectRules(`${system.url}prometheus`, version7, fixture.stoppedAtMs);
        await expectConfiguration(system, version7);
      }
      expect(version11 === undefined).toBe(RELEASES_BEFORE_VERSION_11.includes(id.release));
      if (version11 !== undefined) {
        for (const broker of brokers) {
          for (const batch of version11.batches) await expectBatch(broker, batch);
          await expectBlocks(broker, id.store);
        }
        await expectSettings(system, brokers[0] as BrokerQueries);
        await expectLauncherRecords(system, fixture);
      }
      expect(version10 === undefined).toBe(RELEASES_BEFORE_VERSION_10.includes(id.release));
      if (version10 !== undefined) {
        await expectRetirementsAndRetentions(system, version10);
        await expectPromotedAttribute(system, brokers[0] as BrokerQueries);
      }
      expect(version9 === undefined).toBe(RELEASES_BEFORE_VERSION_9.includes(id.release));
      // These checks precede `expectElection`, whose writes change the state of the HA pair.
      if (version9 !== undefined && receivers !== undefined) {
        for (const broker of brokers) await expectSealed(broker, version9);
        await expectControlState(system, version9);
        await expectDropRule(system, brokers[0] as BrokerQueries);
        await expectDeliveries(system, version9, receivers);
      }
      expect(version8 === undefined).toBe(RELEASES_BEFORE_VERSION_8.includes(id.release));
      if (version8 !== undefined) {
        // From version 11, both partitions have blocks in a bucket, which the host `built` does not use.
        const precedesBlocks = version11 !== undefined && id.store === 'redis';
        for (const broker of brokers) {
          await expectLongSeries(broker, version8);
          await expectRollups(broker, ARCHIVED_HOURS);
          await expectRollups(broker, BUILT_HOURS, precedesBlocks);
        }
        if (precedesBlocks) expect(await hasBuiltRollups(system.broker)).toBe(true);
        await expectDocuments(system, version8);
        await expectElection(system, brokers[0] as BrokerQueries);
      }
      await expectHistogramsAndDeltas(system);
      const readVersion = async () => (await clusterAt({ http: system.broker })).version;
      await expect.poll(readVersion, WAIT).toBe(CLUSTER_VERSION);
      expect(await system.stop()).toBe(0);
    },
  );
}

const BACKUPS = RELEASES_WITH_BACKUPS.flatMap((release) =>
  (['embedded', 'redis'] as const).map((store) => ({ release, store })),
);

for (const { release, store } of BACKUPS) {
  const tags = ['full'];
  test(`${release}, ${store}: a new cluster restores the incremental backup`, { tags }, async () => {
    const fixture = await openFixture({ release, store, stop: 'killed' });
    const version9 = fixture.version9 as Version9Data;
    const system = await BackupSystem.start({ store: 'embedded', partitions: 2 });
    await system.run('store', 'restore', join(fixture.folder, BACKUP_FOLDER));
    const broker = connect(system.first.grpc);
    const acknowledged = fixture.acknowledged.slice(0, version9.backedUpReports);
    await expectAcknowledged(broker, { ...fixture, acknowledged });
    await expectSealed(broker, version9);
    await expectRollups(broker, ARCHIVED_HOURS);
    if (fixture.version11 !== undefined)
      for (const batch of [BLOCK_BATCH, WINDOW_BATCH]) await expectBatch(broker, batch);
    expect(await system.readSetup()).toMatchObject({
      dashboards: [{ value: DASHBOARD }],
      silences: [{ comment: ACTIVE_SILENCE.comment }],
    });
  });
}

// A running broker announces its name again, so only an absent broker shows the stored name.
test('the fixture of cluster version 8 has the name of an absent broker', { tags: ['full'] }, async () => {
  const { data } = await openFixture({ release: '0.2.0', store: 'embedded', stop: 'killed' });
  const starters = await planBrokers({ main: appMain('broker'), data, count: 3 });
  const quorum = starters.slice(0, 2);
  const [broker] = await Promise.all(quorum.map((start, i) => start('--process-name', `renamed-${i + 1}`)));
  const listNames = async (): Promise<Set<string | undefined>> => {
    const { members } = await clusterAt(broker as ChildApp);
    return new Set(members.map(({ name }) => name));
  };
  await expect.poll(listNames, WAIT).toEqual(new Set(['renamed-1', 'renamed-2', brokerNameOf(2)]));
});
