/** The data of each release gives the same results before, during and after its conversion into blocks. */
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import { afterEach, expect, test } from 'vitest';
import { launch, stopLaunchers } from '../launcher.ts';
import { scrape } from '../scrape.ts';
import { RELEASES_BEFORE_VERSION_8, SINGLE_BROKER_RELEASE } from './fixture-reports.ts';
import { connect, expectAcknowledged, expectSummaries, openFixture, WAIT } from './read-back.ts';
import { expectSamples } from './version-7-read-back.ts';
import { expectLongSeries, expectRollups } from './version-8-read-back.ts';
import { ARCHIVED_HOURS, BUILT_HOURS } from './version-8-series.ts';

/** All windows of a fixture have settled by then. */
const DOWNTIME_MS = 3 * 3_600_000;

afterEach(stopLaunchers);

test.each(['0.2.0', ...RELEASES_BEFORE_VERSION_8])('the history of %s converts', async (release) => {
  const fixture = await openFixture({ release, store: 'embedded', stop: 'clean' }, DOWNTIME_MS);
  const isSingle = release === SINGLE_BROKER_RELEASE;
  const system = await launch('--data', fixture.data, ...(isSingle ? ['--brokers', '1'] : []));
  const broker = connect(/^ +broker .* gRPC (\S+)/m.exec(system.output())?.[1] as string);
  const expectWhole = async () => {
    await expectAcknowledged(broker, fixture);
    await expectSummaries(broker, fixture, isSingle ? undefined : 'hours');
    if (fixture.version7 !== undefined) await expectSamples(broker, fixture.version7);
    if (fixture.version8 === undefined) return;
    await expectLongSeries(broker, fixture.version8);
    for (const hours of [ARCHIVED_HOURS, BUILT_HOURS]) await expectRollups(broker, hours);
  };
  const isSealed = async () => {
    const [bytes, backlog] = await scrape(
      system.broker,
      'ringwatch_history_block_bytes',
      'ringwatch_sealing_backlog_seconds',
    );
    return bytes !== 0 && backlog === 0;
  };
  await expectWhole();
  // A migrated cluster starts finalised.
  expect(!isSingle && (await isSealed())).toBe(false);
  const finalise = () =>
    fetch(`${system.broker}/api/v1/cluster/version/${CLUSTER_VERSION}`, { method: 'PUT' });
  await expect.poll(async () => (await finalise()).ok, WAIT).toBe(true);
  while (!(await isSealed())) await expectWhole();
  await expectWhole();
});
