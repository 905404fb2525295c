/** The variables that describe the time range of a query. */
import { formatDuration, parseDuration } from '@ringwatch/promql/internal/notation';
import type { Scope, Selection } from './interpolate.ts';

/** The option of a list variable that follows the time range. Without `auto`, it is `$__rate_interval`. */
export const AUTO = '$__auto';
export const DEFAULT_SCRAPE_SECONDS = 15;

/** All values are in seconds. */
export interface Timing {
  readonly start: number;
  readonly end: number;
  readonly step: number;
  readonly scrapeInterval: number;
}

/** Returns undefined unless `duration` is a PromQL duration. */
export function secondsOf(duration: string | undefined): number | undefined {
  const durationMs = parseDuration(duration ?? '');
  return durationMs === undefined ? undefined : Math.ceil(durationMs / 1_000);
}

export function withMacros(scope: Scope, { start, end, step, scrapeInterval }: Timing): Scope {
  const range = Math.max(1, Math.round(end - start));
  const rateWindow = Math.max(step + scrapeInterval, 4 * scrapeInterval);
  const macros = {
    __interval: formatDuration(step * 1_000),
    __interval_ms: step * 1_000,
    __rate_interval: formatDuration(rateWindow * 1_000),
    __rate_interval_ms: rateWindow * 1_000,
    __range: formatDuration(range * 1_000),
    __range_s: range,
    __range_ms: range * 1_000,
    __from: Math.round(start * 1_000),
    __to: Math.round(end * 1_000),
  };
  const extended = new Map(scope);
  for (const [name, value] of Object.entries(macros)) extended.set(name, constant(value));
  for (const [name, { isAuthored, options, autoInterval }] of scope) {
    const value = isAuthored ? options[0]?.value : undefined;
    if (value === AUTO) extended.set(name, constant(autoInterval ?? macros.__rate_interval));
    // An option may be a macro, whose value differs between panels.
    const macro = extended.get(/^\$\{?(__\w+)\}?$/.exec(value ?? '')?.[1] ?? '');
    if (macro !== undefined) extended.set(name, macro);
  }
  return extended;
}

function constant(value: string | number): Selection {
  return { options: [{ value: String(value) }] };
}
