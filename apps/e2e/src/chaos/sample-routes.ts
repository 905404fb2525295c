/** The routes for imported samples on an upgraded cluster, before and after `finalise`. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import { encodeWriteRequest } from '../prometheus/remote-write.ts';
import type { Trial } from './trial.ts';

const ACCEPTED_WITHIN_MS = 60_000;
const POLL_MS = 250;

function requestsAt(timeMs: number): Readonly<Record<string, RequestInit>> {
  const series = { labels: { __name__: 'up', instance: 'imported' }, timesMs: [timeMs], values: [1] };
  const metrics = [
    { name: 'imported', gauge: { dataPoints: [{ timeUnixNano: `${timeMs}000000`, asInt: 1 }] } },
  ];
  return {
    '/api/v1/write': {
      headers: { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' },
      body: encodeWriteRequest([series]),
    },
    '/otlp/v1/metrics': {
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ resourceMetrics: [{ scopeMetrics: [{ metrics }] }] }),
    },
  };
}

/**
 * @throws unless the routes respond with 503 and the remedy before `finalise`, and accept samples after it.
 */
export async function checkSampleRoutes(
  trial: Trial,
  { http }: ChildApp,
  isFinalised: boolean,
): Promise<void> {
  const untilMs = performance.now() + ACCEPTED_WITHIN_MS;
  for (const [path, request] of Object.entries(requestsAt(Date.now()))) {
    for (; ; await delay(POLL_MS)) {
      const response = await fetch(`${http}${path}`, { method: 'POST', ...request });
      const text = await response.text();
      const line = `POST ${path}: ${response.status} ${text}`;
      if (isFinalised ? response.ok : response.status === 503 && text.includes('finalise')) {
        trial.say(line);
        break;
      }
      // The other brokers apply `finalise` a moment later.
      if (!isFinalised || performance.now() > untilMs) throw new Error(line);
    }
  }
}
