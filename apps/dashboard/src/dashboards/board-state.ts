/** The time range and the variables, which all panels of a dashboard share. */
import {
  DEFAULT_SCRAPE_SECONDS,
  OPTIONS_MAX,
  resolveVariables,
  scopeOf,
  secondsOf,
  seriesText,
  type Dashboard,
  type ResolvedVariable,
  type Scope,
  type Variable,
} from '@ringwatch/dashboards';
import { createContext } from 'preact';
import { useContext, useMemo } from 'preact/hooks';
import { callApi, isPartial, queryInstant } from '../chart/prometheus-api.ts';
import { lastSeconds, stepFor } from '../chart/query-steps.ts';
import { usePolled } from '../chart/use-polled.ts';
import { secondsOfRange, type DashboardsRoute, type TimeSpan } from '../route.ts';

export interface BoardTime {
  readonly frozen: TimeSpan | undefined;
  readonly rangeSeconds: number;
  readonly scrapeInterval: number;
  readonly refreshSeconds: number | undefined;
  /** Counts the clicks on Refresh, each of which discards all loaded data. */
  readonly reloads: number;
}

export interface BoardState {
  readonly time: BoardTime;
  readonly variables: readonly ResolvedVariable[];
  readonly scope: Scope;
  /** The gaps in the data from which the options were listed. */
  readonly warnings: readonly string[];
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

function refreshMsOf({ variables, warnings }: Omit<BoardState, 'scope'>): number {
  return warnings.length > 0 || variables.some(({ error }) => error) ? RETRY_MS : VARIABLES_REFRESH_MS;
}

/** The range and the variables change together, so that a panel queries once for a change. */
export function useBoardState(
  { variables = [] }: Dashboard,
  chosen: DashboardsRoute['variables'],
  time: BoardTime,
): { state: BoardState | undefined; loading: boolean } {
  const { value, loading } = usePolled(
    JSON.stringify([variables, chosen, time]),
    async (signal): Promise<Omit<BoardState, 'scope'>> => {
      const span = spanOf(time);
      const { scrapeInterval } = time;
      const timing = {
        ...span,
        scrapeInterval,
        step: Math.max(scrapeInterval, stepFor(span.end - span.start)),
      };
      const warnings: string[] = [];
      const resolved = await resolveVariables(
        variables,
        new Map(Object.entries(chosen)),
        timing,
        async (variable) => {
          const listed = await listOptions(variable, span, signal);
          warnings.push(...(listed.warnings ?? []).filter(isPartial));
          return listed.data;
        },
      );
      return { time, variables: resolved, warnings };
    },
    refreshMsOf,
  );
  const state = useMemo(() => value && { ...value, scope: scopeOf(value.variables) }, [value]);
  return { state, loading };
}

interface Listed {
  readonly data: readonly string[];
  readonly warnings?: readonly string[];
}

async function listOptions(
  { type, expr = '', labelName = '' }: Variable,
  { start, end }: TimeSpan,
  signal: AbortSignal,
): Promise<Listed> {
  const limit = OPTIONS_MAX + 1;
  if (type === 'query') {
    const { series, warnings } = await queryInstant(expr, end, limit, signal);
    // Patterns of imported dashboards expect the value and the time after the labels.
    return {
      data: series.map(({ metric, values }) => `${seriesText(metric)} ${values[0]?.[1]} ${end * 1_000}`),
      warnings,
    };
  }
  const form = new URLSearchParams({ start: String(start), end: String(end), limit: String(limit) });
  if (expr !== '') form.set('match[]', expr);
  return callApi<Listed>(
    type === 'label' ? `label/${encodeURIComponent(labelName)}/values` : 'labels',
    form,
    signal,
  );
}
