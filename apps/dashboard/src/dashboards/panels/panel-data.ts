/** Runs the queries of a panel. */
import {
  concatSeries,
  interpolateQuery,
  interpolateText,
  QUERY_SERIES_MAX,
  referencesOf,
  refreshRange,
  secondsOf,
  stepFor,
  undefinedVariable,
  withMacros,
  type LoadedRange,
  type Panel,
  type PanelQuery,
  type QueryData,
  type Scope,
  type Timing,
} from '@ringwatch/dashboards';
import {
  isPartial,
  queryInstant,
  queryRange,
  type QueryResult,
  type Steps,
} from '../../chart/prometheus-api.ts';
import { lastSeconds, refreshMsFor, stepsWithin } from '../../chart/query-steps.ts';
import { measureQueries } from '../../chart/scrape-interval.ts';
import { settleAll, warningsOf } from '../../chart/settled-queries.ts';
import { usePolled, type Polled } from '../../chart/use-polled.ts';
import { Problem } from '../../live/rest.ts';
import { clockCorrections, hasEnded, presentSeconds } from '../../live/server-clock.ts';
import type { TimeSpan } from '../../route.ts';
import { useBoard, type BoardState, type BoardTime } from '../board-state.ts';
import { messageOf } from '../use-action.tsx';

export interface PanelData {
  readonly span: TimeSpan;
  readonly steps: Steps;
  /** A series without a sample from this time on has ended. */
  readonly latest: number;
  readonly results: readonly QueryData[];
  readonly warnings: readonly string[];
}

/** It outlives the panel's chart, which exists only while the panel is visible. */
export interface PanelCache {
  key?: string;
  data?: PanelData | undefined;
  /** When `data` arrived. */
  atMs?: number;
  /** The clicks on Refresh before `ranges` were loaded. */
  reloads?: number;
  ranges?: Map<string, LoadedRange>;
  /** The measured interval of the panel's samples, in seconds. */
  scrapeInterval?: number | undefined;
  /** The cache of the compared period. */
  earlier?: PanelCache;
}

export interface PanelPlan {
  readonly span: TimeSpan;
  readonly steps: Steps;
  readonly queries: readonly PanelQuery[];
  readonly undefinedNames: readonly string[];
}

const POINTS = 720;
const HEATMAP_POINTS = 120;
/** A status history draws each step as a cell. */
const STATUS_POINTS = 60;
const LONG_STEP_SECONDS = 60;
const REFRESH_MIN_SECONDS = 5;
const TRUNCATED = `a query returned more than ${QUERY_SERIES_MAX} series, and the others are left out`;

export function isChart({ type }: Panel): boolean {
  return type === 'timeseries' || type === 'heatmap' || type === 'timeline';
}

export function needsQueries({ type }: Pick<Panel, 'type'>): boolean {
  return type !== 'text' && type !== 'alerts' && type !== 'dashboards';
}

function defaultPoints({ type, style }: Partial<Panel>): number {
  if (type === 'timeline' && style?.draw === 'bars') return STATUS_POINTS;
  return type === 'heatmap' ? HEATMAP_POINTS : POINTS;
}

function timingOf(panel: Partial<Panel>, scope: Scope, time: BoardTime, measuredInterval = 0): Timing {
  const { start, end } = time.frozen ?? lastSeconds(secondsOf(panel.range) ?? time.rangeSeconds);
  const shift = secondsOf(panel.shift) ?? 0;
  const minStep = secondsOf(interpolateText(panel.minStep ?? '', scope)) ?? time.scrapeInterval;
  const points = panel.points ?? defaultPoints(panel);
  const step = Math.max(minStep, stepFor(end - start, points)) * (panel.stepFactor ?? 1);
  return {
    start: start - shift,
    end: end - shift,
    step,
    scrapeInterval: Math.max(minStep, time.scrapeInterval, measuredInterval),
  };
}

/** Adds the macros for titles, legends and links. They have the same values as in the panel's queries. */
export function withPanelMacros(
  panel: Partial<Panel>,
  scope: Scope,
  time: BoardTime,
  measuredInterval = 0,
): Scope {
  return withMacros(scope, timingOf(panel, scope, time, measuredInterval));
}

/** @throws {Fault} if a variable's value is not allowed in a query. */
export function planPanel(panel: Panel, scope: Scope, time: BoardTime, measuredInterval = 0): PanelPlan {
  const timing = timingOf(panel, scope, time, measuredInterval);
  const extended = withMacros(scope, timing);
  const undefinedNames = (panel.queries ?? []).flatMap(({ expr }) => undefinedVariable(expr, extended) ?? []);
  const queries = (panel.queries ?? []).map((query) => ({
    ...query,
    expr: interpolateQuery(query.expr, extended),
  }));
  return {
    span: { start: timing.start, end: timing.end },
    steps: stepsWithin(timing, timing.step),
    queries,
    undefinedNames,
  };
}

export function usePanelData(panel: Panel, scope: Scope, cache: PanelCache): Polled<PanelData> {
  const { time, variables } = useBoard();
  const { step } = timingOf(panel, scope, time);
  const names = new Set(panel.queries?.flatMap(({ expr }) => referencesOf(expr)));
  const failed = variables.find(({ variable, error }) => error !== undefined && names.has(variable.name));
  const values = [...names].map((name) => scope.get(name));
  const isOver = hasEnded(time.frozen);
  const key = JSON.stringify([
    panel.queries,
    panel.range,
    panel.shift,
    panel.minStep,
    needsLatest(panel),
    step,
    { ...time, reloads: 0 },
    values,
    failed?.error,
    clockCorrections.value,
    isOver,
  ]);
  if (cache.key !== key) Object.assign(cache, { key, data: undefined, ranges: new Map() });
  const { reloads } = time;
  if (cache.reloads !== reloads) cache.ranges = new Map();
  const refreshMs = time.refreshSeconds
    ? Math.max(REFRESH_MIN_SECONDS, time.refreshSeconds) * 1_000
    : refreshMsFor(step);
  const polled = usePolled(
    `${reloads} ${key}`,
    async (signal) => {
      if (isOver && cache.data && cache.reloads === reloads) return cache.data;
      const planFor = (interval?: number): PanelPlan => checkedPlan(panel, scope, time, failed, interval);
      const measured = await measureQueries(
        (interval) => planFor(interval).queries.map(({ expr }) => expr),
        timingOf(panel, scope, time),
      );
      const scrapeInterval = measured ?? cache.scrapeInterval;
      const { data, ranges } = await loadPanel(planFor(scrapeInterval), panel, cache, signal);
      if (cache.key === key)
        Object.assign(cache, { data, ranges, scrapeInterval, reloads, atMs: Date.now() });
      return data;
    },
    isOver ? undefined : refreshMs,
  );
  // During an outage, a panel keeps its data after Refresh, and when it is scrolled into view again.
  const usesCache = cache.data !== undefined && (polled.loading || polled.value === undefined);
  return usesCache ? { ...polled, value: cache.data, atMs: cache.atMs ?? 0 } : polled;
}

function checkedPlan(
  panel: Panel,
  scope: Scope,
  time: BoardTime,
  failed: BoardState['variables'][number] | undefined,
  measuredInterval: number | undefined,
): PanelPlan {
  if (failed)
    throw new Problem(
      400,
      'Invalid variable',
      `The values of $${failed.variable.name} are unknown.`,
      undefined,
    );
  try {
    return planPanel(panel, scope, time, measuredInterval);
  } catch (error) {
    throw new Problem(400, 'Invalid variable', messageOf(error), undefined);
  }
}

/** The last step of a long range is minutes old, so a panel of current values also queries its end. */
function needsLatest(panel: Panel): boolean {
  const { type, reduce = 'lastNumber', transforms } = panel;
  return !isChart(panel) && type !== 'table' && transforms === undefined && reduce.startsWith('last');
}

async function loadPanel(
  { span, steps, queries, undefinedNames }: PanelPlan,
  panel: Panel,
  cache: PanelCache,
  signal: AbortSignal,
): Promise<{ data: PanelData; ranges: Map<string, LoadedRange> }> {
  const ranges = new Map<string, LoadedRange>();
  const startedAt = presentSeconds();
  const instant = (expr: string): Promise<QueryResult> =>
    queryInstant(expr, span.end, QUERY_SERIES_MAX, signal);
  const range = async (expr: string): Promise<QueryResult> => {
    const loaded = await refreshRange({ expr, ...steps }, cache.ranges?.get(expr), async (request) => {
      const result = await queryRange(expr, request, QUERY_SERIES_MAX, signal);
      return { ...result, isPartial: result.warnings.some(isPartial) };
    });
    ranges.set(expr, loaded);
    return loaded;
  };
  const run = async (query: PanelQuery): Promise<QueryResult> => {
    if (query.instant) return instant(query.expr);
    if (steps.end === span.end) return range(query.expr);
    if (needsLatest(panel)) return concatResults(await Promise.all([range(query.expr), instant(query.expr)]));
    const result = await range(query.expr);
    // A new host would have empty charts until the next step of a long range.
    const mayBeNew = isChart(panel) && result.series.length === 0 && steps.step > LONG_STEP_SECONDS;
    return mayBeNew ? concatResults([result, await instant(query.expr)]) : result;
  };
  const settled = await settleAll(queries.map(run));
  const results = queries.map((query, index) => ({ query, series: settled[index]?.series ?? [] }));
  const warnings = warningsOf(settled);
  if (settled.some(({ truncated }) => truncated)) warnings.unshift(TRUNCATED);
  warnings.push(...undefinedNames.map((name) => `the dashboard has no variable $${name}`));
  const latest = needsLatest(panel) && span.end <= startedAt ? span.end : steps.end;
  return { data: { span, steps, latest, results, warnings }, ranges };
}

function concatResults(results: readonly QueryResult[]): QueryResult {
  return {
    series: concatSeries(results.flatMap(({ series }) => series)),
    truncated: results.some(({ truncated }) => truncated),
    warnings: results.flatMap(({ warnings }) => warnings),
  };
}
