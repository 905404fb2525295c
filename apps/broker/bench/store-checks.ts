/** Whether a broker's store kept up with a load, and has what was sent: its log alone would hide both. */
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerQueries } from '@ringwatch/broker-client';
import type { StatusAnswer } from '../src/rest-schemas.ts';
import type { PushRequest } from './samples.ts';

const LOOK_EVERY_MS = 250;
const QUERY_MS_MAX = 30_000;

type Partition = StatusAnswer['partitions'][number];

interface Look {
  readonly atMs: number;
  readonly partitions: readonly Partition[];
}

/**
 * How far behind what was applied, at most, in any partition during the second half of a load; seconds, too
 * long by up to the time between two looks.
 */
export interface StoreLag {
  /** Packed history. */
  readonly packedSeconds: number;
  /** All that the store is to have: with Redis raw reports, too. */
  readonly allSeconds: number;
}

/** @param http the broker's URL. */
export async function storeLag(http: string, load: Promise<unknown>): Promise<StoreLag> {
  const looks: Look[] = [];
  const over = load.then(() => true);
  do {
    const { partitions } = (await (await fetch(`${http}/api/v1/status`)).json()) as StatusAnswer;
    looks.push({ atMs: performance.now(), partitions });
  } while (!(await Promise.race([over, delay(LOOK_EVERY_MS, false)])));
  return {
    packedSeconds: lagSecondsOf(looks, ({ packedIndex, flushedIndex }) => packedIndex ?? flushedIndex),
    allSeconds: lagSecondsOf(looks, ({ flushedIndex }) => flushedIndex),
  };
}

function lagSecondsOf(looks: readonly Look[], cursorOf: (partition: Partition) => number): number {
  const first = looks[0] as Look;
  const halfMs = (first.atMs + (looks.at(-1) as Look).atMs) / 2;
  const lagMsOf = ({ atMs, partitions }: Look): number => {
    const isStored = (look: Look): boolean =>
      look.partitions.every(({ appliedIndex }, i) => appliedIndex <= cursorOf(partitions[i] as Partition));
    return atMs - (looks.findLast(isStored) ?? first).atMs;
  };
  return Math.max(0, ...looks.filter(({ atMs }) => atMs >= halfMs).map(lagMsOf)) / 1_000;
}

/**
 * Reads back all that one host of each request has sent; of a whole run five sixths are in the store only.
 * @returns how many reports. @throws when one is missing, or another one.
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
