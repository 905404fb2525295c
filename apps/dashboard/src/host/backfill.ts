/** Loads a host's recent history with a paginated query. */
import { getMetrics, type MetricsPage, type MetricsQuery, type StepSamples } from '../live/rest.ts';

/** Page limit, so that a gateway that never returns a last page is not followed forever. */
const PAGES_MAX = 20;
/** The shortest step that rollups serve. */
const ROLLUP_SECONDS = 60;

export interface Backfill {
  /** The gaps that the gateway reported. */
  readonly missing: readonly string[];
}

/** A report, or a step with the reports behind it. */
export type QueriedPoint = MetricsPage['reports'][number] & { readonly samples?: StepSamples | undefined };

export type FetchPage = (start: number, signal: AbortSignal) => Promise<MetricsPage>;

/**
 * Fetches reports from `start` on and passes each page to `take`.
 * @throws {Problem} if a request fails. Earlier pages have been passed on by then.
 */
export async function backfill(
  fetchPage: FetchPage,
  start: number,
  signal: AbortSignal,
  take: (reports: readonly QueriedPoint[]) => void,
): Promise<Backfill> {
  const missing = new Set<string>();
  let from: number | undefined = start;
  for (let pages = 0; from !== undefined && pages < PAGES_MAX; pages++) {
    const page: MetricsPage = await fetchPage(from, signal);
    if (signal.aborted) break;
    for (const what of page.missing) missing.add(what);
    take(page.reports.map((report, i) => ({ ...report, samples: page.stepSamples?.[i] })));
    from = page.nextStart !== undefined && page.nextStart > from ? page.nextStart : undefined;
  }
  return { missing: [...missing] };
}

/** Returns a page fetcher for reports up to and including `end`, where the live updates began. */
export function pagesUntil(
  hostId: string,
  end: number,
  { names = [], stepSeconds = 0 }: Partial<Pick<MetricsQuery, 'names' | 'stepSeconds'>> = {},
): FetchPage {
  // Rollups serve only whole steps.
  const unit = stepSeconds >= ROLLUP_SECONDS ? stepSeconds : undefined;
  const after = end + 0.001;
  const query = { end: unit ? Math.ceil(after / unit) * unit : after, names, stepSeconds };
  return (start, signal) =>
    getMetrics(hostId, { ...query, start: unit ? Math.floor(start / unit) * unit : start }, signal);
}
