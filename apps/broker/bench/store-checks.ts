/** Checks that a broker's store keeps up with the load and holds the sent data. The log would hide both. */
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerQueries } from '@ringwatch/broker-client';
import type { StatusAnswer } from '../src/rest-schemas.ts';
import type { PushRequest } from './samples.ts';

const POLL_EVERY_MS = 250;
const QUERY_MS_MAX = 30_000;

type Partition = StatusAnswer['partitions'][number];

interface StatusSample {
  readonly atMs: number;
  readonly partitions: readonly Partition[];
}

/**
 * The largest flush lag of any partition during the second half of a load, in seconds. It overestimates by up
 * to one polling interval.
 */
export interface StoreLag {
  /** The lag of the packed tier. */
  readonly packedSeconds: number;
  /** The lag of all tiers, which with Redis includes the raw tier. */
  readonly allSeconds: number;
}

/** @param http the broker's URL. */
export async function storeLag(http: string, load: Promise<unknown>): Promise<StoreLag> {
  const samples: StatusSample[] = [];
  const over = load.then(() => true);
  do {
    const { partitions } = (await (await fetch(`${http}/api/v1/status`)).json()) as StatusAnswer;
    samples.push({ atMs: performance.now(), partitions });
  } while (!(await Promise.race([over, delay(POLL_EVERY_MS, false)])));
  return {
    packedSeconds: lagSecondsOf(samples, ({ packedIndex, flushedIndex }) => packedIndex ?? flushedIndex),
    allSeconds: lagSecondsOf(samples, ({ flushedIndex }) => flushedIndex),
  };
}

function lagSecondsOf(samples: readonly StatusSample[], cursorOf: (partition: Partition) => number): number {
  const first = samples[0] as StatusSample;
  const halfMs = (first.atMs + (samples.at(-1) as StatusSample).atMs) / 2;
  const lagMsOf = ({ atMs, partitions }: StatusSample): number => {
    const isStored = (sample: StatusSample): boolean =>
      sample.partitions.every(({ appliedIndex }, i) => appliedIndex <= cursorOf(partitions[i] as Partition));
    return atMs - (samples.findLast(isStored) ?? first).atMs;
  };
  return Math.max(0, ...samples.filter(({ atMs }) => atMs >= halfMs).map(lagMsOf)) / 1_000;
}

/**
 * Reads back all reports of one host per request. After a full run, five sixths are only in the store.
 * @returns the number of reports.
 * @throws if a report is missing or differs.
 */
export async function readBack(address: string, requests: readonly PushRequest[]): Promise<number> {
  const queries = new BrokerQueries({ brokers: [address], deadlineMs: QUERY_MS_MAX });
  let count = 0;
  try {
    for (const { hostId, reports: sent } of requests.map((request, i) => request.sentBy(i))) {
      const [oldest, newest] = [sent[0], sent.at(-1)];
      if (oldest === undefined || newest === undefined) continue;
      const when = { $case: 'range', value: { start: oldest.timestamp, end: newest.timestamp + 1 } } as const;
      const { reports } = await queries.getMetrics({ hostId, when, metrics: [], limit: 0 });
      const isEqual = sent.every(
        ({ timestamp, values }, i) => reports[i]?.timestamp === timestamp && values.equals(reports[i].values),
      );
      if (!isEqual || reports.length !== sent.length) throw new Error(`${hostId} does not read back as sent`);
      count += reports.length;
    }
  } finally {
    queries.close();
  }
  return count;
}
