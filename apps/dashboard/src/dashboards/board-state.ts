/** The time range and the variables, which all panels of a dashboard share. */
import {
  DEFAULT_SCRAPE_SECONDS,
  resolveVariables,
  scopeOf,
  secondsOf,
  stepFor,
  type Dashboard,
  type ResolvedVariable,
  type Scope,
  type Variable,
} from '@ringwatch/dashboards';
import { createContext } from 'preact';
import { useContext, useMemo } from 'preact/hooks';
import { lastSeconds } from '../chart/query-steps.ts';
import { measureSelectors, rangeSelectorsOf } from '../chart/scrape-interval.ts';
import { usePolled } from '../chart/use-polled.ts';
import { secondsOfRange, type DashboardsRoute, type TimeSpan } from '../route.ts';
import { OptionLister, type Listing } from './variable-options.ts';

export interface BoardTime {
  readonly frozen: TimeSpan | undefined;
  readonly rangeSeconds: number;
  /** The least scrape interval. The samples may show a longer one. */
  readonly scrapeInterval: number;
  readonly refreshSeconds: number | undefined;
  /** Counts the clicks on Refresh, each of which loads all data again. */
  readonly reloads: number;
}

export interface BoardState {
  readonly time: BoardTime;
  readonly variables: readonly ResolvedVariable[];
  readonly scope: Scope;
  /** The gaps in the data from which the options were listed. */
  readonly warnings: readonly string[];
  /** When the options were listed, if their refresh failed. */
  readonly outdatedSinceMs: number | undefined;
}

const DEFAULT_RANGE_SECONDS = 3_600;
const VARIABLES_REFRESH_MS = 60_000;
const RETRY_MS = 5_000;

export const BoardContext = createContext<BoardState | undefined>(undefined);

export function useBoard(): BoardState {
  return useContext(BoardContext) as BoardState;
}

export function boardTimeOf(
  dashboard: Dashboard,
  { range, frozen }: DashboardsRoute,
  reloads: number,
): BoardTime {
  return {
    frozen,
    rangeSeconds: range ? secondsOfRange(range) : (secondsOf(dashboard.range) ?? DEFAULT_RANGE_SECONDS),
    scrapeInterval: secondsOf(dashboard.scrapeInterval) ?? DEFAULT_SCRAPE_SECONDS,
    refreshSeconds: secondsOf(dashboard.refresh),
    reloads,
  };
}

export function spanOf({ frozen, rangeSeconds }: BoardTime): TimeSpan {
  return frozen ?? lastSeconds(rangeSeconds);
}

type LoadedState = Omit<BoardState, 'scope'>;

function refreshMsOf({ variables, warnings, outdatedSinceMs }: LoadedState): number {
  const isHealthy =
    warnings.length === 0 && outdatedSinceMs === undefined && !variables.some(({ error }) => error);
  return isHealthy ? VARIABLES_REFRESH_MS : RETRY_MS;
}

/** The range and the variables change together, so that a panel queries once for a change. */
export function useBoardState(
  { variables = [] }: Dashboard,
  chosen: DashboardsRoute['variables'],
  time: BoardTime,
): { state: BoardState | undefined; loading: boolean } {
  const lister = useMemo(() => new OptionLister(), []);
  const { value, loading } = usePolled(
    JSON.stringify([variables, chosen, time]),
    (signal) => loadState(variables, chosen, time, (variable, span) => lister.list(variable, span, signal)),
    refreshMsOf,
  );
  const state = useMemo(() => value && { ...value, scope: scopeOf(value.variables) }, [value]);
  return { state, loading };
}

async function loadState(
  variables: readonly Variable[],
  chosen: DashboardsRoute['variables'],
  time: BoardTime,
  list: (variable: Variable, span: TimeSpan) => Promise<Listing>,
): Promise<LoadedState> {
  const span = spanOf(time);
  const timing = { ...span, step: Math.max(time.scrapeInterval, stepFor(span.end - span.start)) };
  const rated = variables.filter(({ expr }) => expr?.includes('__rate_interval')).map(({ name }) => name);
  const selectors: string[] = [];
  const resolve = async (scrapeInterval: number): Promise<LoadedState> => {
    const listings: Listing[] = [];
    const resolved = await resolveVariables(
      variables,
      new Map(Object.entries(chosen)),
      { ...timing, scrapeInterval },
      async (variable) => {
        if (rated.includes(variable.name)) selectors.push(...rangeSelectorsOf(variable.expr ?? ''));
        const listing = await list(variable, span);
        listings.push(listing);
        return listing.options;
      },
    );
    const warnings = listings.flatMap(({ gaps }) => gaps);
    const outdatedSinceMs = listings.find(({ isOutdated }) => isOutdated)?.atMs;
    return { time, variables: resolved, warnings, outdatedSinceMs };
  };
  // A selector can contain other variables, so it is known only after a first pass.
  const state = await resolve(time.scrapeInterval);
  const measured = (await measureSelectors(selectors, timing)) ?? 0;
  return measured > time.scrapeInterval ? resolve(measured) : state;
}
