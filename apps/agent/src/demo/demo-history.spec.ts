import { expect, test } from 'vitest';
import { systemClock } from '@ringwatch/kernel/system';
import { isCounter, toPlain, type Report } from '@ringwatch/metrics';
import { sendDemoHistory } from './demo-history.ts';

const END = Math.floor(Date.now() / 1_000);
const DAY = 86_400;

/** Returns the reports that two hosts send, in order. */
async function sent(
  known: readonly string[] = [],
  batchesMax = Infinity,
  ageMaxMs = Infinity,
): Promise<Report[]> {
  const reports: Report[] = [];
  const abort = new AbortController();
  let batches = 0;
  const send = async (batch: readonly Report[]) => {
    reports.push(...batch);
    if (++batches >= batchesMax) abort.abort();
    return { accepted: batch.length, duplicates: 0, late: 0, refusals: [] };
  };
  const hasReports = async (hostId: string): Promise<boolean> => known.includes(hostId);
  const range = { start: END - DAY, end: END, ageMaxMs };
  await sendDemoHistory({ hosts: 2, ...range, sink: { send }, clock: systemClock, hasReports }, abort.signal);
  return reports;
}

test('the history covers the range newest first, at its stated intervals', async () => {
  const own = (await sent()).filter(({ hostId }) => hostId === 'demo-api-0001');
  expect(own[0]?.timestamp).toBe(END - 1);
  expect((own.at(-1)?.timestamp ?? 0) - (END - DAY)).toSatisfy((left: number) => left >= 0 && left < 60);
  own.slice(1).forEach(({ timestamp, intervalMs }, i) => {
    const seconds = (own[i] as Report).timestamp - timestamp;
    expect(seconds > 0 && seconds <= intervalMs / 1_000).toBe(true);
  });
});

test('counters rise with time and stay positive, and CPU time adds up to the elapsed time', async () => {
  const own = (await sent(['demo-db-0002'])).toReversed().map((report) => toPlain(report));
  const cpuOf = ({ metrics }: (typeof own)[number]): number =>
    Object.entries(metrics).reduce((sum, [key, value]) => sum + (key.includes('cpu="0"') ? value : 0), 0);
  own.slice(1).forEach((report, i) => {
    const before = own[i] as typeof report;
    const fallen = Object.entries(before.metrics).filter(
      ([key, value]) => value < 0 || (isCounter(key) && value > (report.metrics[key] ?? 0)),
    );
    expect(fallen).toEqual([]);
    expect(cpuOf(report) - cpuOf(before)).toBeCloseTo(report.timestamp - before.timestamp, 6);
  });
});

test('a host that has reports in the range gets no history', async () => {
  const hostIds = (await sent(['demo-api-0001'])).map(({ hostId }) => hostId);
  expect(new Set(hostIds)).toEqual(new Set(['demo-db-0002']));
});

test('reports that the brokers would refuse for their age are skipped', async () => {
  const oldest = (await sent([], Infinity, 7_200_000)).at(-1)?.timestamp ?? 0;
  expect(END - oldest).toSatisfy((age: number) => age > 6_600 && age < 7_200);
});

test('no batch is sent after an abort', async () => {
  expect(await sent([], 2)).toHaveLength(2_000);
});
