/** A sender that never retries, so that it sees every failure. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';

const METRICS = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`metric_${i}`, i]));

/** Writes reports and samples without retries. @returns the failures. */
export async function keepWriting(
  { http }: ChildApp,
  hostIds: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  const failures: string[] = [];
  while (!signal.aborted) {
    const nowMs = Date.now();
    const body = JSON.stringify(
      hostIds.map((hostId) => ({ hostId, timestamp: nowMs / 1_000, metrics: METRICS })),
    );
    const response = await fetch(`${http}/api/v1/reports`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body,
    });
    const text = await response.text();
    if (!text.includes('"items":[]')) failures.push(text);
    const series = hostIds.map((instance) => ({
      labels: { __name__: 'level', job: 'node', instance },
      timesMs: [nowMs],
      values: [1],
    }));
    await remoteWrite(http, encodeWriteRequest(series)).catch((error: Error) => failures.push(error.message));
    await delay(1);
  }
  return failures;
}
