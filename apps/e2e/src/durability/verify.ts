/**
 * Queries every report of the acknowledged batches, and prints how many are missing or differ. A partial
 * response is retried for a while.
 *
 * usage: node verify.ts ADDRESS START_SECONDS < acknowledged sequences, one a line
 *
 * ADDRESS is the gRPC address of a broker, or the URL of a gateway, which is queried over REST.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type GetMetricsReply, type GetMetricsRequest, MonitorServiceClient } from '@ringwatch/contracts';
import { packValues } from '@ringwatch/metrics';
import { clientCredentials } from '../client-credentials.ts';
import { KEYS, keysOf, valuesOf } from './report-source.ts';

/** Some of a host's reports, by timestamp. */
interface Page {
  readonly reports: readonly (readonly [timestamp: number, values: Buffer])[];
  readonly nextStart: number | undefined;
  /** Describes the gaps; '' if there are none. */
  readonly missing: string;
}

type ReadPage = (hostId: string, start: number, end: number) => Promise<Page>;

const COMPLETE_WITHIN_MS = 60_000;
const ASK_AGAIN_MS = 500;
const QUERIES_IN_FLIGHT = 4;

const [address, start] = process.argv.slice(2) as [string, string];
const readPage = address.startsWith('http') ? overRest(address) : overGrpc(address);

function overGrpc(broker: string): ReadPage {
  const client = new MonitorServiceClient(broker, clientCredentials());
  const getMetrics = promisify<GetMetricsRequest, GetMetricsReply>(client.getMetrics.bind(client));
  return async (hostId, from, end) => {
    const when = { $case: 'range', value: { start: from, end } } as const;
    const { reports, nextStart, completeness } = await getMetrics({ hostId, when, metrics: [], limit: 0 });
    return {
      reports: reports.map(({ timestamp, values }) => [timestamp, values]),
      nextStart,
      missing: completeness?.partial === true ? JSON.stringify(completeness.missing) : '',
    };
  };
}

function overRest(gateway: string): ReadPage {
  return async (hostId, from, end) => {
    const query = `host=${hostId}&start=${from}&end=${end}&limit=10000`;
    const response = await fetch(`${gateway}/api/v1/metrics?${query}`);
    if (!response.ok) throw new Error(await response.text());
    const { reports, nextStart, partial, missing } = (await response.json()) as {
      reports: { timestamp: number; metrics: Record<string, number> }[];
      nextStart?: number;
      partial: boolean;
      missing: string[];
    };
    return {
      reports: reports.map(({ timestamp, metrics }) => [
        timestamp,
        packValues(KEYS.map((key) => metrics[key] ?? Number.NaN)),
      ]),
      nextStart,
      missing: partial ? `partial: ${missing.join('; ')}` : '',
    };
  };
}

/** Reads all stored reports of a host from `start`, by timestamp. */
async function readAll(hostId: string): Promise<Map<number, Buffer>> {
  const found = new Map<number, Buffer>();
  let from: number | undefined = Number(start);
  while (from !== undefined) {
    const page: Page = await readWhole(hostId, from);
    for (const [timestamp, values] of page.reports) found.set(timestamp, values);
    from = page.nextStart;
  }
  return found;
}

/**
 * Reads a page, retrying until it is complete.
 * @throws with the gaps if it stays partial.
 */
async function readWhole(hostId: string, from: number): Promise<Page> {
  const untilMs = performance.now() + COMPLETE_WITHIN_MS;
  for (;;) {
    const page = await readPage(hostId, from, Number(start) + 3_600).catch((error: Error) => {
      if (/host_not_found|has reported/.test(error.message))
        return { reports: [], nextStart: undefined, missing: '' };
      return { reports: [], nextStart: undefined, missing: error.message };
    });
    if (page.missing === '') return page;
    if (performance.now() > untilMs)
      throw new Error(`the reports of ${hostId} stay incomplete: ${page.missing}`);
    await delay(ASK_AGAIN_MS);
  }
}

const sequences = readFileSync(0, 'utf8').split('\n').filter(Boolean).map(Number);
const expected = new Map<string, number[]>();
for (const sequence of sequences) {
  for (const { hostId, timestamp } of keysOf(sequence, Number(start))) {
    const timestamps = expected.get(hostId);
    if (timestamps === undefined) expected.set(hostId, [timestamp]);
    else timestamps.push(timestamp);
  }
}
let checked = 0;
let missing = 0;
const unchecked = expected.entries();

async function checkHosts(): Promise<void> {
  for (const [hostId, timestamps] of unchecked) {
    const found = await readAll(hostId);
    for (const timestamp of timestamps) {
      checked++;
      if (found.get(timestamp)?.equals(valuesOf({ hostId, timestamp })) !== true) missing++;
    }
  }
}

await Promise.all(Array.from({ length: QUERIES_IN_FLIGHT }, checkHosts));
console.log(JSON.stringify({ checked, missing }));
process.exit(0);
