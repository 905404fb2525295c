/**
 * Measures the interval between the samples of a query's series, for `$__rate_interval`. The samples are the
 * only source that covers scraped, remote-written and imported series, and the past.
 */
import type { TimeSpan } from '../route.ts';
import { queryInstant } from './prometheus-api.ts';

const STRING = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|${'`[^`]*`'}`;
const NAME = String.raw`[a-zA-Z_:][\w:]*`;
const SELECTOR = String.raw`(?:${NAME}\s*)?\{(?:${STRING}|[^"'${'`'}{}])*\}|${NAME}`;
const TOKEN = new RegExp(String.raw`#.*|${STRING}|(${SELECTOR})(\s*\[)?`, 'g');

const SELECTORS_MAX = 10;
/** The window holds two intervals of five minutes, the longest that PromQL's lookback supports. */
const EDGE = { windowSeconds: 720, gridSeconds: 10, lookbehindSeconds: 30 };
const WHOLE = {
  windowMinSeconds: 3_600,
  windowMaxSeconds: 86_400,
  gridMaxSeconds: 300,
  lookbehindSeconds: 3_600,
};
/** From this step on, a rate's window holds enough samples at any usual interval. */
const STEP_MAX_SECONDS = 3_600;
/** Rounding hides jitter, which would otherwise change the queries at every measurement. */
const ROUND_SECONDS = 5;
const KEPT_SECONDS = 300;
const RETRY_MS = 30_000;
const TIMEOUT_MS = 10_000;

/** The panels of a dashboard share the measurement of a selector. */
const measurements = new Map<string, Promise<number | undefined>>();

/** The times of a range query, in seconds. */
type Timing = TimeSpan & { readonly step: number };

/** Returns the selectors that a range follows, such as `m{job="a"}` in `rate(m{job="a"}[1m])`. */
export function rangeSelectorsOf(expr: string): string[] {
  return [...expr.matchAll(TOKEN)].flatMap(([, selector, bracket]) => (selector && bracket ? selector : []));
}

/**
 * Measures the series of those queries that depend on the scrape interval.
 * @param expand returns the queries with their macros expanded for an interval.
 */
export function measureQueries(
  expand: (scrapeInterval: number) => readonly string[],
  timing: Timing,
): Promise<number | undefined> {
  const others = expand(WHOLE.windowMaxSeconds);
  const dependent = expand(0).filter((expr, index) => expr !== others[index]);
  return measureSelectors(dependent.flatMap(rangeSelectorsOf), timing);
}

/** Returns the longest interval among the targets, in seconds. Undefined if it is unknown or irrelevant. */
export async function measureSelectors(
  selectors: readonly string[],
  timing: Timing,
): Promise<number | undefined> {
  if (timing.step >= STEP_MAX_SECONDS) return undefined;
  const distinct = [...new Set(selectors)].slice(0, SELECTORS_MAX);
  const intervals = await Promise.all(distinct.map((selector) => measureShared(selector, timing)));
  const known = intervals.filter((seconds) => seconds !== undefined);
  return known.length === 0 ? undefined : Math.max(...known);
}

function measureShared(selector: string, timing: Timing): Promise<number | undefined> {
  const { start, end } = timing;
  const key = JSON.stringify([selector, Math.round(end - start), Math.floor(end / KEPT_SECONDS)]);
  const shared = measurements.get(key);
  if (shared !== undefined) return shared;
  const measurement = measure(selector, timing)
    // The query itself reports an outage or an invalid selector.
    .catch(() => undefined)
    .then((seconds) => {
      setTimeout(() => measurements.delete(key), seconds === undefined ? RETRY_MS : KEPT_SECONDS * 1_000);
      return seconds;
    });
  measurements.set(key, measurement);
  return measurement;
}

/** Reads only both edges of the range, unless they have no samples. */
async function measure(selector: string, timing: Timing): Promise<number | undefined> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  for (const query of intervalQueries(selector, timing)) {
    const { series } = await queryInstant(query, timing.end, 1, signal);
    const seconds = Number(series[0]?.values[0]?.[1]);
    if (seconds > 0) return Math.round(seconds / ROUND_SECONDS) * ROUND_SECONDS;
  }
  return undefined;
}

function intervalQueries(selector: string, { start, end, step }: Timing): string[] {
  const length = Math.round(end - start);
  const atEnd = intervalByTarget(selector, EDGE, 0);
  const atStart = intervalByTarget(selector, EDGE, length - EDGE.windowSeconds);
  const edges =
    length > EDGE.windowSeconds ? `${atEnd} or label_replace(${atStart}, "edge", "start", "", "")` : atEnd;
  const whole = {
    windowSeconds: Math.min(WHOLE.windowMaxSeconds, Math.max(WHOLE.windowMinSeconds, length)),
    gridSeconds: Math.max(EDGE.gridSeconds, Math.min(step, WHOLE.gridMaxSeconds)),
    lookbehindSeconds: WHOLE.lookbehindSeconds,
  };
  return [`max(${edges})`, `max(${intervalByTarget(selector, whole, 0)})`];
}

/**
 * On a grid, a series' timestamp advances by zero or by the gap between two samples. The median ignores
 * failed scrapes, and the minimum ignores series that a target exposes only at times.
 */
function intervalByTarget(selector: string, probe: typeof EDGE, offsetSeconds: number): string {
  const { windowSeconds, gridSeconds, lookbehindSeconds } = probe;
  const gaps = `idelta(timestamp(${selector})[${lookbehindSeconds}s:${gridSeconds}s]) > 0`;
  const offset = offsetSeconds > 0 ? ` offset ${offsetSeconds}s` : '';
  const median = `quantile_over_time(0.5, (${gaps})[${windowSeconds}s:${gridSeconds}s]${offset})`;
  return `min by (job, instance) (${median})`;
}
