/**
 * Finds the time since which ringwatch scrapes a `prometheus.yml` itself. The two systems scrape at different
 * moments, so an import beyond that time would store a second sample for each interval.
 */
import { HOUR_MS, hourStartMs } from '@ringwatch/samples/internal';

export interface RangeQuery {
  readonly expression: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly stepMs: number;
}

/** Returns the steps at which the query has a result, ascending, in Unix milliseconds. */
export type StepsOf = (query: RangeQuery) => Promise<number[]>;

/** An agent writes this series while it runs such a file.  */
const MARKER = 'agent_scrape_config_valid{job="ringwatch-agent"}';
const HOURS_MAX = 400 * 24;

/** Returns the start of the current period, which has no empty hour, or undefined if there is none. */
export async function scrapingStartMs(stepsOf: StepsOf, nowMs: number): Promise<number | undefined> {
  const current = await stepsOf({
    expression: `count(${MARKER})`,
    startMs: nowMs,
    endMs: nowMs,
    stepMs: 1_000,
  });
  if (current.length === 0) return undefined;
  const expression = `count(count_over_time(${MARKER}[1h]))`;
  let startMs = hourStartMs(nowMs);
  const hours = new Set(
    await stepsOf({ expression, startMs: startMs - HOURS_MAX * HOUR_MS, endMs: startMs, stepMs: HOUR_MS }),
  );
  while (hours.has(startMs)) startMs -= HOUR_MS;
  const [firstMs] = await stepsOf({ expression, startMs, endMs: startMs + HOUR_MS, stepMs: 1_000 });
  return firstMs;
}
