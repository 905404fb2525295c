/** Data folders that earlier releases wrote open whole under `npm start`. */
import { afterEach, expect, test } from 'vitest';
import { launch, stopLaunchers } from '../launcher.ts';
import type { FixtureId } from './fixture.ts';
import { SINGLE_BROKER_RELEASE } from './fixture-reports.ts';
import { connect, expectAcknowledged, expectBuffered, expectSummaries, openFixture } from './read-back.ts';

const CASES: (FixtureId & { readonly brokers: number })[] = [
  ...['3ab8ab0', SINGLE_BROKER_RELEASE].flatMap((release) =>
    (['embedded', 'redis'] as const).flatMap((store) =>
      (['clean', 'killed'] as const).map((stop) => ({ release, store, stop, brokers: 3 })),
    ),
  ),
  { release: SINGLE_BROKER_RELEASE, store: 'embedded', stop: 'killed', brokers: 1 },
];

afterEach(stopLaunchers);

test.for(CASES)(
  '$release, $store, $stop: each of $brokers brokers has every acknowledged report',
  async ({ brokers: count, ...id }) => {
    const fixture = await openFixture(id);
    const flags = fixture.server === undefined ? [] : ['--redis', fixture.server.url];
    const system = await launch('--data', fixture.data, ...flags, ...(count === 1 ? ['--brokers', '1'] : []));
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
    // A migration from the single-broker release bootstraps a new cluster, which starts finalised.
    const hasHint = (): boolean => system.output().includes(`ringwatch --broker ${system.broker} finalise`);
    await expect.poll(hasHint, { timeout: 10_000 }).toBe(id.release !== SINGLE_BROKER_RELEASE);
    expect(await system.stop()).toBe(0);
  },
);
