/** The URL parameters of a host's page, apart from its time range. */
import { CHART_TOPICS, type ChartTopic } from './chart-topics.ts';

const PROGRAM_COLUMNS = ['name', 'kind', 'user', 'cpu', 'memory', 'read', 'written'] as const;

export type ProgramColumn = (typeof PROGRAM_COLUMNS)[number];

export interface HostParams {
  /** Whether the charts of system details are open. */
  readonly details: boolean;
  /** Filters the charts of imported series by metric name. */
  readonly find?: string | undefined;
  /** The page scrolls to the charts of this topic, and highlights them. */
  readonly chart?: ChartTopic | undefined;
  /** The column that sorts the table of programs. The default depends on `chart`. */
  readonly sort?: ProgramColumn | undefined;
  /** The instant that the table and the legends show while no chart has the cursor, in Unix seconds. */
  readonly at?: number | undefined;
}

export function parseHostParams(query: URLSearchParams): HostParams {
  const at = Number(query.get('at'));
  return {
    details: query.get('details') === 'open',
    find: query.get('find') || undefined,
    chart: CHART_TOPICS.find((topic) => topic === query.get('chart')),
    sort: PROGRAM_COLUMNS.find((column) => column === query.get('sort')),
    at: Number.isFinite(at) && at > 0 ? at : undefined,
  };
}

export function addHostParams(query: URLSearchParams, { details, find, chart, sort, at }: HostParams): void {
  if (details) query.set('details', 'open');
  if (find) query.set('find', find);
  if (chart !== undefined) query.set('chart', chart);
  if (sort !== undefined) query.set('sort', sort);
  if (at !== undefined) query.set('at', String(at));
}
