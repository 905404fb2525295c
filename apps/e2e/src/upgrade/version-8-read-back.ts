/** Assertions that a running system holds a fixture's data of cluster version 8. */
import type { BrokerQueries } from '@ringwatch/broker-client';
import { expect, vi } from 'vitest';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import type { ResultSeries } from '../prometheus/compare-responses.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import type { Version8Data } from './fixture.ts';
import { HOUR, NOW } from './fixture-reports.ts';
import { WAIT } from './read-back.ts';
import { storedPoints, writtenPoints } from './version-7-read-back.ts';
import * as documents from './version-8-documents.ts';
import * as series from './version-8-series.ts';
import { readDashboard, readFileRule, readSilences } from './version-8-state.ts';

/** Functions that rollups serve, each with its result for the values of a range. */
const REDUCERS: Readonly<Record<string, (values: readonly number[]) => number>> = {
  count_over_time: (values) => values.length,
  sum_over_time: (values) => values.reduce((sum, value) => sum + value, 0),
  min_over_time: (values) => Math.min(...values),
  max_over_time: (values) => Math.max(...values),
  last_over_time: (values) => values.at(-1) as number,
};

/** A broker returns exactly the samples of the series with long keys and host ids. */
export async function expectLongSeries(broker: BrokerQueries, { long }: Version8Data): Promise<void> {
  expect(await storedPoints(broker, `{job="${series.LONG_JOB}"}`)).toEqual(writtenPoints(long));
}

/**
 * A broker serves every hour from rollups, with the results of the samples that were written.
 * @param precedesBlocks whether the partition has later blocks. Rollups then replace no stored samples.
 * It is unknown while Redis converts.
 */
export async function expectRollups(
  broker: BrokerQueries,
  rolledUp: series.RolledUpHours,
  precedesBlocks: boolean | 'unknown' = false,
): Promise<void> {
  const { name, start, hours } = rolledUp;
  const range = { startMs: (start + HOUR) * 1_000, endMs: (start + hours * HOUR) * 1_000 };
  for (const { labels, values } of series.rolledUpSeries(rolledUp)) {
    const perHour = values.length / hours;
    const hourly = Array.from({ length: hours }, (_, i) => values.slice(i * perHour, (i + 1) * perHour));
    for (const [reducer, reduce] of Object.entries(REDUCERS)) {
      const expression = `${reducer}(${labels['__name__']}{job="${name}"}[1h])`;
      const query = {
        kind: 'query_range',
        expression,
        ...range,
        stepMs: HOUR * 1_000,
        explain: true,
        noCache: true,
      } as const;
      const response = await vi.waitFor(async () => {
        const attempt = await broker.query(query);
        expect(attempt.warnings).toEqual([]);
        return attempt;
      }, WAIT);
      const { result } = response.json() as { result: ResultSeries[] };
      const actual = result.map((one) => one.values?.map(([, value]) => Number(value)));
      expect(actual, `the result of ${expression}`).toEqual([hourly.map(reduce)]);
      // The sums of rollups are rounded, so a query adds the samples while they exist.
      if (reducer === 'sum_over_time' && rolledUp === series.BUILT_HOURS) continue;
      const { tiers } = JSON.parse(response.explanation ?? '{}') as {
        tiers: { rollupHours: number; blocks: number };
      };
      // Sealed samples serve their hours until they expire.
      if (rolledUp === series.BUILT_HOURS && (tiers.blocks > 0 || precedesBlocks === 'unknown')) continue;
      expect(tiers.rollupHours > 0, `whether rollups serve ${expression}`).toBe(!precedesBlocks);
    }
  }
}

/** The rule still belongs to its file, and its alert, the silences and the dashboard are unchanged. */
export async function expectDocuments(system: Launched, { alerts, silences }: Version8Data): Promise<void> {
  const gateway = new URL(system.url).origin;
  const rule = { file: documents.RULE_FILE, health: 'ok', alerts };
  await expect.poll(() => readFileRule(gateway), WAIT).toEqual(rule);
  expect(alerts).toMatchObject([{ state: 'firing', annotations: { answer: '42' } }]);
  expect(
    await request(`${system.configSync}/api/v1/config/alert-rules/${documents.FILE_RULE}`),
  ).toMatchObject({
    value: { file: documents.RULE_FILE, queryOffsetMs: 1_000 },
  });
  expect(await readSilences(gateway)).toEqual(silences);
  expect(silences).toMatchObject([{ state: 'active' }, { state: 'expired' }]);
  expect(await readDashboard(gateway)).toEqual(documents.DASHBOARD);
}

/** The standby replica writes first, so it would be elected if the stored election were lost. */
export async function expectElection(system: Launched, broker: BrokerQueries): Promise<void> {
  const dropped = series.pairSample(NOW + 1);
  const accepted = series.pairSample(NOW + 2);
  await remoteWrite(system.broker, encodeWriteRequest([series.fromReplica(dropped, 'standby')]));
  await remoteWrite(system.broker, encodeWriteRequest([series.fromReplica(accepted, 'elected')]));
  const expected = writtenPoints([series.pairSample(NOW), accepted]);
  expect(await storedPoints(broker, `{job="${series.PAIR_JOB}"}`)).toEqual(expected);
}
