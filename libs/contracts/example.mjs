// Sends a report to a broker, reads it back, and receives the next report through a subscription. It uses
// only `@grpc/grpc-js`, `@grpc/proto-loader` and the .proto files, and no ringwatch code.
//
// usage: node example.mjs HOST:PORT
import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { credentials, loadPackageDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';

const HOST_ID = 'plain-grpc';
const protos = fileURLToPath(new URL('proto', import.meta.url));
const files = ['ingest', 'monitor'].map((name) => `ringwatch/v1/${name}.proto`);
const definition = loadSync(files, { includeDirs: [protos], longs: Number, defaults: true });
const { IngestService, MonitorService } = loadPackageDefinition(definition).ringwatch.v1;

const address = process.argv[2] ?? '127.0.0.1:7102';
const ingest = new IngestService(address, credentials.createInsecure());
const monitor = new MonitorService(address, credentials.createInsecure());

// A report's values are float64 columns. A schema names them with sorted keys and is identified by a hash.
const keys = ['load1', 'memory_available'];
const hash = createHash('sha256').update(keys.join('\n')).digest().subarray(0, 16);

/** Builds a report of this host with the current time. `values` are in the order of the keys. */
function reportOf(...values) {
  const bytes = Buffer.alloc(8 * values.length);
  for (const [i, value] of values.entries()) bytes.writeDoubleLE(value, 8 * i);
  return { hostId: HOST_ID, timestamp: Date.now() / 1_000, intervalMs: 1_000, schema: 0, values: bytes };
}

/** Keys by schema hash. A stream sends the keys of each schema only once. */
const known = new Map();

/** Returns this host's newest metrics in a response or event as `{ load1: 0.5, … }`, or undefined. */
function newestOf({ schemas, reports }) {
  for (const schema of schemas)
    if (schema.keys.length > 0) known.set(schema.hash.toString('hex'), schema.keys);
  const report = reports.findLast(({ hostId }) => hostId === HOST_ID);
  if (report === undefined) return undefined;
  const names = known.get(schemas[report.schema].hash.toString('hex'));
  return Object.fromEntries(names.map((name, i) => [name, report.values.readDoubleLE(8 * i)]));
}

/** Sends reports and resolves with the acknowledgement, which means that they are durable. */
function send(...reports) {
  return new Promise((resolve, reject) => {
    const call = ingest.upload((error, reply) => (error === null ? resolve(reply.acks[0]) : reject(error)));
    call.write({ sequence: 1, schemas: [{ hash, keys }], reports });
    call.end();
  });
}

const ack = await send(reportOf(0.5, 4e9));
console.log(`accepted ${ack.accepted}`, ...ack.faults.map(({ detail }) => detail));

const now = Date.now() / 1_000;
const range = { start: now - 60, end: now + 1 };
const reply = await new Promise((resolve, reject) => {
  monitor.getMetrics({ hostId: HOST_ID, range }, (error, response) =>
    error === null ? resolve(response) : reject(error),
  );
});
console.log('stored', JSON.stringify(newestOf(reply)));

// A subscription starts with the latest report of every host, partition by partition, then streams updates.
const events = monitor.subscribe({ cursors: [] });
let partitions = 0;
for await (const { reset, applied } of events) {
  if (reset) newestOf(reset);
  if (reset?.complete && ++partitions === reset.partitions) await send(reportOf(0.75, 3e9));
  const metrics = applied && newestOf(applied);
  if (metrics === undefined) continue;
  console.log('live', JSON.stringify(metrics));
  break;
}
events.cancel();
ingest.close();
monitor.close();
