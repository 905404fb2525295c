/**
 * Finds the time since which ringwatch has the source's series from another scraper: its own agent, or either
 * replica of an HA pair. Scrapers have different timestamps, so an import beyond that time would store a
 * second sample for each interval.
 */
import { formatSeriesKey } from '@ringwatch/metrics';
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';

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

/** Another replica's clock may be behind, which would look like a counter reset where the import ends. */
const CLOCK_SKEW_MS = 10_000;

export interface PairMember {
  readonly clusterLabel: string;
  readonly pair: string;
  readonly replica: string;
  /** The pair's first accepted sample, if the cluster has recorded it. */
  readonly first: { readonly replica: string; readonly timeMs: number } | undefined;
}

export function scrapingStartMs(stepsOf: StepsOf, nowMs: number): Promise<number | undefined> {
  return findPeriodStartMs(MARKER, stepsOf, nowMs);
}

export async function findPairStartMs(
  member: PairMember,
  stepsOf: StepsOf,
  nowMs: number,
): Promise<number | undefined> {
  const { clusterLabel, pair, replica, first } = member;
  if (first?.replica === replica) return first.timeMs;
  const selector = formatSeriesKey('up', { [clusterLabel]: pair });
  const startMs = first?.timeMs ?? (await findPeriodStartMs(selector, stepsOf, nowMs));
  return startMs === undefined ? undefined : startMs - CLOCK_SKEW_MS;
}

/** Returns the start of the current period, which has no empty hour, or undefined if there is none. */
async function findPeriodStartMs(
  selector: string,
  stepsOf: StepsOf,
  nowMs: number,
): Promise<number | undefined> {
  const current = await stepsOf({
    expression: `count(${selector})`,
    startMs: nowMs,
    endMs: nowMs,
    stepMs: 1_000,
  });
  if (current.length === 0) return undefined;
  const expression = `count(count_over_time(${selector}[1h]))`;
  let startMs = hourStartMs(nowMs);
  const hours = new Set(
    await stepsOf({ expression, startMs: startMs - HOURS_MAX * HOUR_MS, endMs: startMs, stepMs: HOUR_MS }),
  );
  while (hours.has(startMs)) startMs -= HOUR_MS;
  const [firstMs] = await stepsOf({ expression, startMs, endMs: startMs + HOUR_MS, stepMs: 1_000 });
  return firstMs;
}
