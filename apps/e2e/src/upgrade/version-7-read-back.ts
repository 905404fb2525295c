/** Assertions that a running system holds a fixture's data of cluster version 7. */
import type { BrokerQueries } from '@ringwatch/broker-client';
import { formatLabels } from '@ringwatch/promql';
import { expect, vi } from 'vitest';
import { listRules } from '../alerts/alert-history.ts';
import { readLatest, sendReport } from '../install/installed-package.ts';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { send } from '../prometheus/api-client.ts';
import { resultOf, type ResultSeries } from '../prometheus/compare-responses.ts';
import type { WrittenSeries } from '../prometheus/remote-write.ts';
import type { Version7Data } from './fixture.ts';
import { listFixtureAlerts } from './fixture-alerts.ts';
import { ALERT_STATES, RECORDED_METRIC, routedReport } from './fixture-documents.ts';
import { HOUR, NOW } from './fixture-reports.ts';
import { BUFFERED_JOB, IMPORTED_JOB } from './fixture-series.ts';
import { WAIT } from './read-back.ts';

/** Pairs of Unix milliseconds and value, by the labels of their series. */
type Points = Record<string, number[][]>;

/** Reads the four hours up to `timeMs`. Uses the first response that claims to be complete. */
export async function storedPoints(
  broker: BrokerQueries,
  selector: string,
  timeMs = (NOW + HOUR) * 1_000,
): Promise<Points> {
  const { result } = await vi.waitFor(async () => {
    const response = await broker.query({ expression: `${selector}[4h]`, startMs: timeMs, endMs: timeMs });
    expect(response.warnings).toEqual([]);
    return response.json() as { result: ResultSeries[] };
  }, WAIT);
  const points: Points = {};
  for (const { metric, values = [] } of result)
    points[formatLabels(metric)] = values.map(([time, value]) => [Math.round(time * 1_000), Number(value)]);
  return points;
}

export function writtenPoints(series: readonly WrittenSeries[]): Points {
  const points: Points = {};
  for (const { labels, timesMs, values } of series) {
    const key = formatLabels(labels);
    points[key] = [...(points[key] ?? []), ...timesMs.map((timeMs, i) => [timeMs, values[i] as number])];
  }
  return points;
}

/** A broker returns exactly the imported samples, and those of the agent's buffer. */
export async function expectSamples(broker: BrokerQueries, data: Version7Data): Promise<void> {
  const ofJob = (job: string) => storedPoints(broker, `{job="${job}",instance!="",__name__!="ALERTS"}`);
  expect(await ofJob(IMPORTED_JOB)).toEqual(writtenPoints(data.imported));
  await expect.poll(() => ofJob(BUFFERED_JOB), WAIT).toEqual(writtenPoints(data.buffered));
}

/** The first complete response to each recorded query has the data that the release returned. */
export async function expectRecordedQueries(api: string, { queries }: Version7Data): Promise<void> {
  for (const query of queries) {
    const data = await vi.waitFor(async () => {
      const { body } = await send(api, query.request);
      expect(body.error ?? body.warnings).toBeUndefined();
      return body.data;
    }, WAIT);
    expect(data).toEqual(query.response.body.data);
  }
}

/** The stored rules are evaluated again, and their alerts keep their states and start times. */
export async function expectRules(api: string, data: Version7Data, stoppedAtMs: number): Promise<void> {
  const healthy = async (): Promise<string[]> =>
    (await listRules(api)).filter(({ health }) => health === 'ok').map(({ name }) => name);
  await expect.poll(healthy, WAIT).toEqual(expect.arrayContaining(Object.keys(ALERT_STATES)));
  expect(await listFixtureAlerts(api)).toEqual(data.alerts);
  const query = {
    path: 'query',
    params: { query: `timestamp(${RECORDED_METRIC}) > ${stoppedAtMs / 1_000}` },
  };
  await expect.poll(async () => resultOf(await send(api, query)), WAIT).toHaveLength(1);
}

/** Rules and routes have their values and histories, and the storage route applies to a new report. */
export async function expectConfiguration(system: Launched, data: Version7Data): Promise<void> {
  for (const [name, history] of Object.entries(data.histories)) {
    const url = `${system.configSync}/api/v1/config/${name}`;
    expect(await request(`${url}/history`)).toEqual(history);
    const [newest] = (history as { versions: { version: string; value?: object }[] }).versions;
    const document = (await (await fetch(url)).json()) as object;
    const { version, value } = newest ?? {};
    expect(document).toEqual(
      expect.objectContaining(value ? { version, value } : { reason: 'document_missing' }),
    );
  }
  const { sent, expected } = routedReport('upgraded');
  await sendReport(system, sent);
  expect(await readLatest({ gateway: new URL(system.url).origin }, sent.hostId)).toEqual(expected.metrics);
}
