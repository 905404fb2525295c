/**
 * Clients of a cluster under faults. They send reports and query them back through the client library, which
 * retries by itself. The program prints the number of acknowledged reports every second, and a JSON summary
 * on SIGTERM. If the test has a token, every second stream and query uses it instead of a certificate.
 *
 * usage: node clients.ts REPORTS_PER_SECOND GRPC_ADDRESS ...
 */
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerQueries, IngestStream } from '@ringwatch/broker-client';
import { toFault } from '@ringwatch/kernel';
import { packValues, schemaOf } from '@ringwatch/metrics';
import { clientCredentials, tokenCredentials } from '../client-credentials.ts';

const HOSTS = 500;
const REPORTS_PER_BATCH = 20;
const QUERIES_PER_SECOND_MAX = 50;
/** A light load also has fewer queries. */
const REPORTS_PER_QUERY_MIN = 10;
/** Maximum number of in-flight or queued batches. Further batches are skipped. */
const WAITING_MAX = 1_000;
const TICK_MS = 2;
/** Maximum number of sent reports remembered for queries. */
const KNOWN_MAX = 10_000;

const SCHEMA = schemaOf(['value']);

interface Known {
  readonly hostId: string;
  /** Unix seconds. */
  readonly timestamp: number;
  readonly value: number;
}

interface Sender {
  readonly stream: IngestStream;
  readonly hasToken: boolean;
}

export interface ClientFigures {
  /** Numbers of acknowledged and of permanently rejected reports. */
  readonly sent: number;
  readonly refused: number;
  /** Number of acknowledged reports that were sent with a token. */
  readonly sentByToken: number;
  readonly asked: number;
  /** Numbers of queries that failed, were marked partial, or lacked a sent report. */
  readonly failed: number;
  readonly partial: number;
  readonly missing: number;
  /** The reasons of the first failures. */
  readonly faults: readonly string[];
}

const [perSecond, ...brokers] = process.argv.slice(2);
const byToken = tokenCredentials();
const links = [clientCredentials(), ...(byToken === undefined ? [] : [byToken])].map((credentials) => {
  return { brokers, credentials };
});
const askers = links.map((link) => new BrokerQueries(link));
const seen = {
  sent: 0,
  sentByToken: 0,
  refused: 0,
  asked: 0,
  failed: 0,
  partial: 0,
  missing: 0,
  faults: [] as string[],
};
const known: Known[] = [];
const FAULTS_MAX = 10;
const startedAt = Date.now() / 1_000;
let number = 0;
const over = new AbortController();

function wrong(what: 'refused' | 'failed' | 'partial' | 'missing', why: string): void {
  seen[what]++;
  if (seen.faults.length < FAULTS_MAX) seen.faults.push(`${new Date().toISOString()} ${what}: ${why}`);
}

async function send({ stream, hasToken }: Sender): Promise<void> {
  const batch = Array.from({ length: REPORTS_PER_BATCH }, (): Known => {
    const value = number++;
    // Use the scheduled time, because many reports are sent at once after a pause.
    return { hostId: `client-${value % HOSTS}`, timestamp: startedAt + value / Number(perSecond), value };
  });
  const reports = batch.map(({ hostId, timestamp, value }) => {
    const values = packValues([value]);
    return { hostId, timestamp, intervalMs: 1_000, labels: undefined, schema: SCHEMA, values, late: false };
  });
  const { refusals } = await stream.send(reports);
  for (const { fault } of refusals) wrong('refused', fault.message);
  seen.sent += REPORTS_PER_BATCH - refusals.length;
  if (hasToken) seen.sentByToken += REPORTS_PER_BATCH - refusals.length;
  if (refusals.length === 0) remember(batch[0] as Known);
}

/** Sends at a steady rate regardless of the responses. Each stream starts at a different broker. */
async function sendAll(): Promise<void> {
  const senders = brokers.flatMap((_, i) =>
    links.map((link): Sender => {
      const stream = new IngestStream({ ...link, key: `client-${i}`, inFlightMax: WAITING_MAX });
      return { stream, hasToken: link.credentials === byToken };
    }),
  );
  const waiting = new Set<Promise<void>>();
  const startMs = performance.now();
  for (let made = 0; !over.signal.aborted; await delay(TICK_MS)) {
    const due = ((performance.now() - startMs) / 1_000) * (Number(perSecond) / REPORTS_PER_BATCH);
    for (; made < due; made++) {
      if (waiting.size === WAITING_MAX) continue;
      const sent = send(senders[made % senders.length] as Sender);
      waiting.add(sent);
      void sent.then(() => waiting.delete(sent));
    }
  }
  await Promise.all(waiting);
}

/** Remembers a report. When the list is full, it replaces a random one. */
function remember(sent: Known): void {
  if (known.length < KNOWN_MAX) known.push(sent);
  else known[Math.floor(Math.random() * KNOWN_MAX)] = sent;
}

async function askOnce(): Promise<void> {
  const wanted = known[Math.floor(Math.random() * known.length)];
  if (wanted === undefined) return;
  const { hostId, timestamp, value } = wanted;
  const queries = askers[seen.asked++ % askers.length] as BrokerQueries;
  try {
    const when = { $case: 'at', value: timestamp } as const;
    const { reports, completeness } = await queries.getMetrics({ hostId, when, metrics: [], limit: 0 });
    const found = reports[0]?.values.readDoubleLE(0);
    if (completeness?.partial === true)
      wrong('partial', completeness.missing.map(({ why }) => why).join('; '));
    else if (found !== value) wrong('missing', `${hostId} at ${timestamp} is ${found}, not ${value}`);
  } catch (error) {
    wrong('failed', toFault(error).message);
  }
}

process.once('SIGTERM', () => over.abort());
// The parent has exited without stopping this process.
process.stdout.on('error', () => process.exit(1));
const sending = sendAll();
let before = 0;
setInterval(() => {
  process.stdout.write(`${seen.sent - before}\n`);
  before = seen.sent;
}, 1_000);
const asked: Promise<void>[] = [];
while (!over.signal.aborted) {
  asked.push(askOnce());
  await delay(1_000 / Math.min(QUERIES_PER_SECOND_MAX, Number(perSecond) / REPORTS_PER_QUERY_MIN));
}
await Promise.all([sending, ...asked]);
process.stdout.write(JSON.stringify(seen satisfies ClientFigures));
process.exit(0);
