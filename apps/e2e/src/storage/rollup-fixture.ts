/** A rollup that is older than any report can be, and the query that reads it back. */
import { BrokerQueries, reportOf, toPlain, type PlainReport } from '@ringwatch/broker-client';
import {
  encodeRollupRecord,
  reportsOfResponse,
  rollupRecordToJson,
  summaryOf,
  type Summary,
} from '@ringwatch/metrics';
import type { ChildApp } from '@ringwatch/testing';

export const HOUR = 3_600;
export const DAY = 86_400;
/** The start of the day 390 days ago, Unix seconds. */
export const OLD_HOUR = (Math.floor(Date.now() / 1_000 / DAY) - 390) * DAY;

/** Gives the broker's store a rollup of {@link OLD_HOUR} in which `load1` averages 7. */
export async function storeOldRollup({ http }: ChildApp, hostId: string): Promise<void> {
  const reports = [6, 8].map((load1, i) => reportOf({ hostId, timestamp: OLD_HOUR + i, metrics: { load1 } }));
  const record = encodeRollupRecord(OLD_HOUR, new Map([[0, summaryOf(reports) as Summary]]));
  const response = await fetch(`${http}/api/v1/backup/rollups`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ hostId, records: [rollupRecordToJson(record)] }),
  });
  if (response.status !== 204) throw new Error(`storing a rollup failed: ${await response.text()}`);
}

/** The hourly steps of a host from `start` to `end`, and the tier that served them. */
export async function hourlySteps(
  { grpc }: ChildApp,
  hostId: string,
  start: number,
  end: number,
): Promise<{ readonly tier: string | undefined; readonly steps: readonly PlainReport[] }> {
  const queries = new BrokerQueries({ brokers: [grpc], deadlineMs: 30_000 });
  try {
    const when = { $case: 'range', value: { start, end } } as const;
    const steps = { seconds: HOUR, aggregations: [] };
    const reply = await queries.getMetrics({ hostId, when, metrics: [], limit: 0, steps });
    const plain = reportsOfResponse(reply).map(toPlain);
    return {
      tier: reply.tier,
      steps: plain.map(({ timestamp, metrics }) => ({ hostId, timestamp, metrics })),
    };
  } finally {
    queries.close();
  }
}
