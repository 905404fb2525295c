/** Data folders that earlier releases wrote open whole under `npm start`. */
// @module-tag redis
import { afterEach, expect, test } from 'vitest';
import { launch, stopLaunchers } from '../launcher.ts';
import type { FixtureId } from './fixture.ts';
import { REPORTS_ONLY_RELEASES, SINGLE_BROKER_RELEASE } from './fixture-reports.ts';
import { connect, expectAcknowledged, expectBuffered, expectSummaries, openFixture } from './read-back.ts';
import {
  expectConfiguration,
  expectRecordedQueries,
  expectRules,
  expectSamples,
} from './version-7-read-back.ts';

type Case = FixtureId & { readonly brokers: number };

const LAST_RELEASE = '0eb16cb';
/**
 * The releases with an older cluster version. A migration from the single-broker release bootstraps a new
 * cluster, which starts finalised.
 */
const UNFINALISED_RELEASES = new Set(['3ab8ab0', '0eb16cb']);

const CASES: Case[] = [
  ...[LAST_RELEASE, ...REPORTS_ONLY_RELEASES].flatMap((release) =>
    (['embedded', 'redis'] as const).flatMap((store) =>
      (['clean', 'killed'] as const).map((stop) => ({ release, store, stop, brokers: 3 })),
    ),
  ),
  { release: SINGLE_BROKER_RELEASE, store: 'embedded', stop: 'killed', brokers: 1 },
];

/** `npm test` opens the last release's data on both stores, and one fixture of each older release. */
function isQuick({ release, store, stop, brokers }: Case): boolean {
  if (release === SINGLE_BROKER_RELEASE) return brokers === 1;
  return stop === 'killed' && (release === LAST_RELEASE || store === 'embedded');
}

afterEach(stopLaunchers);

for (const one of CASES) {
  const { brokers: count, ...id } = one;
  const tags = isQuick(one) ? [] : ['full'];
  test(
    `${id.release}, ${id.store}, ${id.stop}: ${count} brokers have all stored data`,
    { tags },
    async () => {
      const fixture = await openFixture(id);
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
      const { version7 } = fixture;
      expect(version7 === undefined).toBe(REPORTS_ONLY_RELEASES.includes(id.release));
      if (version7 !== undefined) {
        for (const broker of brokers) await expectSamples(broker, version7);
        await expectRecordedQueries(`${system.url}prometheus`, version7);
        await expectRules(`${system.url}prometheus`, version7, fixture.stoppedAtMs);
        await expectConfiguration(system, version7);
      }
      const hasHint = (): boolean => system.output().includes(`ringwatch --broker ${system.broker} finalise`);
      await expect.poll(hasHint, { timeout: 10_000 }).toBe(UNFINALISED_RELEASES.has(id.release));
      expect(await system.stop()).toBe(0);
    },
  );
}
