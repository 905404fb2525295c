/** A subscriber receives the agent's reports without a stall outside the outage, and misses none. */
import { hostname } from 'node:os';
import { LiveClient } from '@ringwatch/live-client';
import { request } from '../../json-request.ts';
import type { Check } from '../check.ts';
import type { ReferenceSystem } from '../reference-system.ts';
import type { Trial } from '../trial.ts';

const CHECK = 'live feed';
/** The dashboard calls its data stale after three report intervals. */
const SILENCE_MS_MAX = 3_000;

export function checkLiveFeed(trial: Trial, { gateway }: ReferenceSystem): Check {
  const timestamps: number[] = [];
  let receivedAtMs = Date.now();
  let longestSilenceMs = 0;

  const endSilence = (): void => {
    const silenceMs = trial.overlapsOutage(receivedAtMs)
      ? Date.now() - trial.recoveredAtMs
      : Date.now() - receivedAtMs;
    if (silenceMs > SILENCE_MS_MAX)
      trial.fail(CHECK, `no report for ${silenceMs} ms (limit ${SILENCE_MS_MAX})`);
    longestSilenceMs = Math.max(longestSilenceMs, silenceMs);
    receivedAtMs = Date.now();
  };

  const client = new LiveClient({ gateways: [gateway.url] });
  trial.onEnd(() => client.close());
  void trial.attempt(CHECK, async () => {
    for await (const event of client.subscribe({ hosts: { ids: [hostname()] } })) {
      if (event.type === 'gap' || event.type === 'reset') trial.fail(CHECK, JSON.stringify(event));
      if (event.type !== 'reports' || event.reports.length === 0) continue;
      timestamps.push(...event.reports.map(({ timestamp }) => timestamp));
      endSilence();
    }
  });

  return {
    async recover() {
      const now = Date.now() / 1_000;
      await trial.until('a live report', () => timestamps.some((timestamp) => timestamp > now));
    },
    async finish() {
      endSilence();
      client.close();
      const received = timestamps.toSorted((a, b) => a - b);
      const stored = await storedTimestamps(gateway.url, received[0] ?? 0, received.at(-1) ?? 0);
      if (stored.join() !== received.join())
        trial.fail(CHECK, `the ${received.length} received reports differ from the ${stored.length} stored`);
      trial.print(
        `live feed: ${received.length} reports, at most ${longestSilenceMs} ms apart outside the outage`,
      );
    },
  };
}

async function storedTimestamps(gatewayUrl: string, first: number, last: number): Promise<number[]> {
  const query = `host=${hostname()}&start=${first}&end=${last + 0.001}&metrics=load1&limit=10000`;
  const body = (await request(`${gatewayUrl}/api/v1/metrics?${query}`)) as {
    reports: { timestamp: number }[];
  };
  return body.reports.map(({ timestamp }) => timestamp);
}
