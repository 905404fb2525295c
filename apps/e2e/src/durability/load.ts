/**
 * Sends batches to a broker until the stream ends. Prints the number of each acknowledged batch, and
 * `refused: REASON` for each rejected batch, which is resent.
 *
 * usage: node load.ts GRPC_ADDRESS START_SECONDS FIRST_SEQUENCE [REPORTS_PER_SECOND [token]]
 *
 * With `token`, it presents the test's token, if there is one, instead of a certificate.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { IngestServiceClient } from '@ringwatch/contracts';
import { clientCredentials, tokenCredentials } from '../client-credentials.ts';
import { batchOf, REPORTS_PER_BATCH, sequenceAt } from './report-source.ts';

const IN_FLIGHT = 8;
const RETRY_AFTER_MS = 100;

const [address = '', start, first, perSecond = '0', shown] = process.argv.slice(2);
const credentials = (shown === 'token' ? tokenCredentials() : undefined) ?? clientCredentials();
const client = new IngestServiceClient(address, credentials);
const stream = client.push();
/** Interval between batches; 0 sends as fast as they are accepted. */
const spacingMs = Number(perSecond) > 0 ? (1_000 * REPORTS_PER_BATCH) / Number(perSecond) : 0;
let next = Number(first);
let dueAtMs = performance.now();

async function send(): Promise<void> {
  const sequence = Math.max(next, sequenceAt(Date.now(), Number(start)));
  next = sequence + 1;
  // Do not catch up after a pause.
  dueAtMs = Math.max(dueAtMs + spacingMs, performance.now() - spacingMs);
  const waitMs = dueAtMs - performance.now();
  if (waitMs > 1) await delay(waitMs);
  stream.write(batchOf(sequence, Number(start)));
}

stream.on('data', ({ sequence, accepted, duplicates, late, faults }) => {
  // Only a batch whose every report is stored counts as acknowledged.
  const isStored = accepted + duplicates + late === REPORTS_PER_BATCH;
  process.stdout.write(isStored ? `${sequence}\n` : `refused: ${faults[0]?.reason}\n`);
  if (isStored) void send();
  else setTimeout(() => stream.write(batchOf(sequence, Number(start))), RETRY_AFTER_MS);
});
stream.on('error', () => process.exit(0));
for (let i = 0; i < IN_FLIGHT; i++) void send();
