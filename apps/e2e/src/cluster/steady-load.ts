/**
 * Sends reports to a cluster at a steady rate, regardless of its responses. Acknowledgements are ordered, so
 * each stream carries the hosts of only one partition, like an agent's. Each partition has one stream per
 * initial broker. Prints a line per acknowledged batch: partition, send time and acknowledgement time in Unix
 * milliseconds. Exits with its parent.
 *
 * usage: node steady-load.ts REPORTS_PER_SECOND PARTITIONS HOSTS GRPC_ADDRESS ...
 */
import { IngestStream, orderBrokers, type Report } from '@ringwatch/broker-client';
import { xxh32 } from '@ringwatch/hash-ring';
import { packValues, schemaOf } from '@ringwatch/metrics';
import { clientCredentials } from '../client-credentials.ts';

const REPORTS_PER_BATCH = 20;
const METRICS = 50;
/** Reports are generated even while a partition has no leader. */
const IN_FLIGHT_MAX = 1_000;
const TICK_MS = 2;

const [perSecond, partitions, hosts, ...brokers] = process.argv.slice(2) as [
  string,
  string,
  string,
  ...string[],
];
const schema = schemaOf(Array.from({ length: METRICS }, (_, i) => `bench_metric_${i}`));
const values = packValues(Array.from({ length: METRICS }, (_, i) => i / 8));
const hostIds = Array.from({ length: Number(hosts) }, (_, i) => `steady-host-${i}`);
const groups = Array.from({ length: Number(partitions) }, (_, partition) =>
  hostIds.filter((hostId) => xxh32(hostId) % Number(partitions) === partition),
);
const link = { brokers, credentials: clientCredentials() };
/** Streams by partition, then by initial broker. */
const streams = groups.map(() =>
  brokers.map((broker) => new IngestStream({ ...link, key: keyFor(broker), inFlightMax: IN_FLIGHT_MAX })),
);
const startMs = performance.now();
let sent = 0;

/** A key whose sender tries `broker` first. */
function keyFor(broker: string): string {
  for (let i = 0; ; i++) if (orderBrokers(brokers, `sender-${i}`)[0] === broker) return `sender-${i}`;
}

/** Returns the next reports of a partition's hosts, in round-robin order. */
function reportsOf(partition: number, turn: number): Report[] {
  const group = groups[partition] as string[];
  const timestamp = Date.now() / 1_000;
  return Array.from({ length: Math.min(REPORTS_PER_BATCH, group.length) }, (_, i) => {
    const hostId = group[(turn * REPORTS_PER_BATCH + i) % group.length] as string;
    return { hostId, timestamp, intervalMs: 100, labels: undefined, schema, values, late: false };
  });
}

async function send(sequence: number): Promise<void> {
  const partition = sequence % groups.length;
  const turn = Math.floor(sequence / groups.length);
  const stream = streams[partition]?.[turn % brokers.length] as IngestStream;
  const sentMs = performance.now();
  const { refusals } = await stream.send(reportsOf(partition, turn));
  if (refusals[0] !== undefined) throw refusals[0].fault;
  const [from, to] = [sentMs, performance.now()].map((ms) => (performance.timeOrigin + ms).toFixed(1));
  process.stdout.write(`${partition} ${from} ${to}\n`);
}

process.stdin.resume().once('close', () => process.exit());
setInterval(() => {
  const due = ((performance.now() - startMs) / 1_000) * (Number(perSecond) / REPORTS_PER_BATCH);
  while (sent < due) void send(sent++);
}, TICK_MS);
