/** Sends a part of a history to a broker, in time order. */
import { setTimeout as delay } from 'node:timers/promises';
import { IngestStream } from '@ringwatch/broker-client';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import type { ChildApp } from '@ringwatch/testing';
import { hostIdOf, listReportKeys } from '../../src/fleet/host-models.ts';
import { request } from '../../src/json-request.ts';
import { groupOf, type History } from './history.ts';

const WINDOW_SECONDS = 600;
const SLAB_SECONDS = 60;
const CATCH_UP_SECONDS = 10;
const BATCH_REPORTS = 500;
const SENDS_IN_FLIGHT = 4;
/** The restore mode lifts the limit on the age of reports, and lasts 60 s. */
const RENEW_MS = 20_000;
/** The client retries without a limit. */
const STALL_MS = 300_000;

type ReportMaker = (from: number, to: number) => Report[];

/** Sends all reports from `denseFrom` on, and those of the first second of each earlier window. */
export async function sendReports(broker: ChildApp, history: History, denseFrom: number): Promise<void> {
  const liftLimits = (): Promise<unknown> => request(`${broker.http}/api/v1/backup/restore-mode`, 'PUT');
  await liftLimits();
  // Without a renewal, the broker refuses the next reports.
  const renewal = setInterval(() => void liftLimits().catch(() => undefined), RENEW_MS);
  const stream = new IngestStream({ brokers: [broker.grpc], key: 'fleet-history' });
  const stall = setTimeout(() => {
    console.error(`fleet-history: the broker has acknowledged no report for ${STALL_MS} ms`);
    stream.close();
  }, STALL_MS);
  const batches = createBatches(history, denseFrom);
  const drain = async (): Promise<void> => {
    for (const batch of batches) {
      const [refusal] = (await stream.send(batch)).refusals;
      if (refusal !== undefined) throw refusal.fault;
      stall.refresh();
    }
  };
  try {
    await Promise.all(Array.from({ length: SENDS_IN_FLIGHT }, drain));
  } finally {
    clearInterval(renewal);
    clearTimeout(stall);
    stream.close();
  }
}

/**
 * Continues the history beyond its end, and resolves once the reports have reached the present.
 * @returns a function that stops the reports. It rejects if the broker has refused any.
 */
export async function continueReports(
  broker: ChildApp,
  history: History,
  nowMs: () => number,
): Promise<() => Promise<void>> {
  const stream = new IngestStream({ brokers: [broker.grpc], key: 'fleet-history' });
  const makers = history.hosts.map((host) => createReportMaker(history, host));
  const stopped = new AbortController();
  let from = history.end;
  const catchUp = async (): Promise<void> => {
    while (1_000 * from < nowMs()) {
      const to = Math.min(from + CATCH_UP_SECONDS, Math.ceil(nowMs() / 1_000));
      const sends = Array.from(batchesOf(makers, from, to), (batch) => stream.send(batch));
      const [refusal] = (await Promise.all(sends)).flatMap(({ refusals }) => refusals);
      if (refusal !== undefined) throw refusal.fault;
      from = to;
    }
  };
  const follow = async (): Promise<void> => {
    while (!stopped.signal.aborted) {
      await delay(Math.max(0, 1_000 * from - nowMs()));
      await catchUp();
    }
  };
  await catchUp();
  const following = follow().finally(() => stream.close());
  return () => {
    stopped.abort();
    return following;
  };
}

function* batchesOf(makers: readonly ReportMaker[], from: number, to: number): Generator<Report[]> {
  const reports = makers.flatMap((make) => make(from, to)).sort((a, b) => a.timestamp - b.timestamp);
  for (let i = 0; i < reports.length; i += BATCH_REPORTS) yield reports.slice(i, i + BATCH_REPORTS);
}

function* createBatches(history: History, denseFrom: number): Generator<Report[]> {
  const makers = history.hosts.map((host) => createReportMaker(history, host));
  for (let from = history.start; from < history.end;) {
    const isDense = from >= denseFrom;
    const to = from + (isDense ? SLAB_SECONDS : 1);
    yield* batchesOf(makers, from, to);
    from += isDense ? SLAB_SECONDS : WINDOW_SECONDS;
  }
}

function createReportMaker(history: History, host: number): ReportMaker {
  const model = history.modelOf(host);
  const keys = listReportKeys(model, host);
  const schema = schemaOf(keys.toSorted());
  const order = schema.keys.map((key) => keys.indexOf(key));
  const shared = { hostId: hostIdOf(host), intervalMs: model.intervalMs, labels: groupOf(host), schema };
  return (from, to) => {
    const timeline = history.createTimeline(host, from, to);
    const columns = order.map((series) => history.createValues(host, series, timeline));
    return Array.from(timeline.times, (timestamp, row) => {
      const values = packValues(columns.map((column) => column[row] as number));
      return { ...shared, timestamp, values, late: false };
    });
  };
}
