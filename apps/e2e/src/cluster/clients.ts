/**
 * Clients of a cluster that lives through something: they send reports and ask for them again, by way of the
 * client library, which tries again by itself. Prints each second how many reports were acknowledged in it,
 * and what they saw, as JSON, when it gets SIGTERM. Where the test has a token, every other stream and query
 * shows that, and no certificate.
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
const QUERIES_PER_SECOND = 50;
/** Batches on their way or in a queue: what comes due beyond them is not sent. */
const WAITING_MAX = 1_000;
const TICK_MS = 2;
/** Times that can still be asked for. */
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
  /** Acknowledged reports, and those that were refused for good. */
  readonly sent: number;
  readonly refused: number;
  /** Those of the acknowledged ones that were sent with a token. */
  readonly sentByToken: number;
  readonly asked: number;
  /** Queries that failed, lacked something by the broker's own word, or did not have what was sent. */
  readonly failed: number;
  readonly partial: number;
  readonly missing: number;
  /** Why, for the first ones. */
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
    // When it was due: after a pause many are sent at once.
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

/** At a steady rate, whatever becomes of it; each stream begins at another broker. */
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

/** In the place of any other one, once there are enough. */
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
const sending = sendAll();
let before = 0;
setInterval(() => {
  process.stdout.write(`${seen.sent - before}\n`);
  before = seen.sent;
}, 1_000);
const asked: Promise<void>[] = [];
while (!over.signal.aborted) {
  asked.push(askOnce());
  await delay(1_000 / QUERIES_PER_SECOND);
}
await Promise.all([sending, ...asked]);
process.stdout.write(JSON.stringify(seen satisfies ClientFigures));
process.exit(0);
