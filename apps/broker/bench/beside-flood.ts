/** Measures acknowledgement latency with and without a client that sends twenty times its rate limit. */
import { spawn } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { systemClock } from '@ringwatch/kernel/system';
import { tokenCredentials } from '@ringwatch/tls/grpc';
import { connectPush } from './connections.ts';
import type { Connection } from './offer-load.ts';
import { pushRequests, REPORTS_PER_REQUEST, type ReportRequest } from './samples.ts';
import { startGuardedBroker } from './servers.ts';

const CLIENTS = 10;
const SHARE_PER_SECOND = 500;
const TIMES_ITS_SHARE = 20;
const WINDOW_MS = 5_000;
/** Time for the burst to pass that follows when the flood resumes. */
const SETTLE_MS = 1_500;

/** The p99 acknowledgement latency over all rounds, in milliseconds. */
export interface Waits {
  readonly aloneMs: number;
  readonly besideFloodMs: number;
}

export async function besideFlood(rounds: number): Promise<Waits> {
  const broker = await startGuardedBroker(CLIENTS + 1, SHARE_PER_SECOND);
  const { tokenFile, authority } = broker.keysOf(CLIENTS);
  const perSecond = (TIMES_ITS_SHARE * SHARE_PER_SECOND) / REPORTS_PER_REQUEST;
  const program = fileURLToPath(new URL('./flood.ts', import.meta.url));
  const flood = spawn(process.execPath, [program, broker.address, tokenFile, authority, String(perSecond)], {
    stdio: 'inherit',
  });
  const requests = pushRequests(CLIENTS * REPORTS_PER_REQUEST, 'calm');
  const options = { clock: systemClock, readsOnce: true };
  const connections = requests.map((_, client) =>
    connectPush(broker.address, tokenCredentials({ ...broker.keysOf(client), ...options })),
  );
  try {
    await waitsMs(connections, requests);
    const waits = { alone: [] as number[], beside: [] as number[] };
    for (let round = 0; round < rounds; round++) {
      // Alternate the order, because the broker's heap and garbage collection time grow during the run.
      for (const kind of round % 2 === 0 ? (['alone', 'beside'] as const) : (['beside', 'alone'] as const)) {
        flood.kill(kind === 'alone' ? 'SIGSTOP' : 'SIGCONT');
        waits[kind].push(...(await waitsMs(connections, requests)));
      }
    }
    return { aloneMs: worst(waits.alone), besideFloodMs: worst(waits.beside) };
  } finally {
    flood.kill('SIGKILL');
    for (const connection of connections) connection.close();
    await broker.stop();
  }
}

/** Each client sends at its rate limit, one request at a time. Returns the latencies. */
async function waitsMs(
  connections: readonly Connection[],
  requests: readonly ReportRequest[],
): Promise<readonly number[]> {
  await delay(SETTLE_MS);
  const tookMs: number[] = [];
  const everyMs = (1_000 * REPORTS_PER_REQUEST) / SHARE_PER_SECOND;
  const endMs = performance.now() + WINDOW_MS;
  const report = async (connection: Connection, client: number): Promise<void> => {
    await delay((everyMs * client) / CLIENTS);
    for (let dueMs = performance.now(); dueMs < endMs; dueMs += everyMs) {
      await delay(Math.max(0, dueMs - performance.now()));
      const request = requests[client] as ReportRequest;
      request.advance(Date.now());
      const sentMs = performance.now();
      await connection.send(request);
      tookMs.push(performance.now() - sentMs);
    }
  };
  await Promise.all(connections.map(report));
  return tookMs;
}

function worst(tookMs: readonly number[]): number {
  return tookMs.toSorted((a, b) => a - b)[Math.floor(tookMs.length * 0.99)] as number;
}
