/** The page of the metrics, labels and hosts that have the most active series. */
import type { JSX } from 'preact';
import { promqlName, promqlString, selectorOf } from '@ringwatch/host-measures';
import { isSystemHost } from '@ringwatch/kernel';
import { PROMETHEUS_API } from '../chart/prometheus-api.ts';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { getJson } from '../live/rest.ts';
import { EXPLORE, formatRoute, hostRoute, navigate, type Route } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import { WrappedName } from '../shell/wrapped-name.tsx';
import './cardinality.css';

type ListName =
  | 'seriesCountByMetricName'
  | 'labelValueCountByLabelName'
  | 'seriesCountByHost'
  | 'seriesCountByLabelValuePair';

interface Stat {
  readonly name: string;
  readonly value: number;
}

interface TsdbStatus {
  readonly data: Readonly<Record<ListName, readonly Stat[]>> & {
    readonly headStats: { readonly numSeries: number };
    readonly reportedSeries: number;
  };
  readonly warnings?: readonly string[];
}

interface List {
  readonly title: string;
  readonly columns: readonly [name: string, value: 'Series' | 'Values'];
  /** Returns the page with the details of a row. */
  readonly routeOf: (name: string) => Route;
}

const ROWS_MAX = 20;
/** The brokers read the key of every active series for each request. */
const REFRESH_MS = 60_000;

/** A series stays active for much longer than PromQL's lookback: by default, for 15 minutes and a flush. */
const ACTIVE_RANGE = '1h';

const recent = (selector: string): string => `last_over_time(${selector}[${ACTIVE_RANGE}])`;
const explore = (query: string): Route => ({ ...EXPLORE, view: 'table', queries: [query] });
const byMetric = (matcher: string): Route => explore(`count by (__name__) (${recent(`{${matcher}}`)})`);

/** ringwatch's own processes have no host page. */
function routeOfHost(hostId: string): Route {
  if (isSystemHost(hostId)) return byMetric(`instance=${promqlString(hostId)}`);
  return { ...hostRoute(hostId), range: ACTIVE_RANGE };
}

const LISTS: Readonly<Record<ListName, List>> = {
  seriesCountByMetricName: {
    title: 'Metrics with the most series',
    columns: ['Metric', 'Series'],
    routeOf: (name) => explore(recent(selectorOf(name))),
  },
  labelValueCountByLabelName: {
    title: 'Labels with the most values',
    columns: ['Label', 'Values'],
    routeOf: (name) => byMetric(`${promqlName(name)}!=""`),
  },
  seriesCountByHost: {
    title: 'Hosts with the most series',
    columns: ['Host', 'Series'],
    routeOf: routeOfHost,
  },
  seriesCountByLabelValuePair: {
    title: 'Label values with the most series',
    columns: ['Label and value', 'Series'],
    routeOf: (pair) => {
      const at = pair.indexOf('=');
      return byMetric(`${promqlName(pair.slice(0, at))}=${promqlString(pair.slice(at + 1))}`);
    },
  },
};

export function CardinalityView(): JSX.Element {
  const path = `${PROMETHEUS_API}/status/tsdb?limit=${ROWS_MAX}&reports=true`;
  const polled = usePolled(path, (signal) => getJson<TsdbStatus>(path, signal), REFRESH_MS);
  const { data, warnings = [] } = polled.value ?? {};
  const total = data?.headStats.numSeries ?? 0;
  return (
    <main class="page" aria-busy={polled.loading}>
      <div class="page-head">
        <h1>Cardinality</h1>
        {data && <span class="muted">{describeTotal(total, data.reportedSeries)}</span>}
      </div>
      <QueryNotes polled={polled} warnings={warnings} />
      {polled.loading && <p class="muted">Loading …</p>}
      {data && total === 0 && (
        <p class="note note-info" role="status">
          No series is active.
        </p>
      )}
      {data && total > 0 && (
        <div class="cardinality">
          {Object.entries(LISTS).map(([name, list]) => (
            <Ranking key={name} list={list} stats={data[name as ListName]} total={total} />
          ))}
        </div>
      )}
    </main>
  );
}

function describeTotal(total: number, reported = 0): string {
  const [all, ofReports, imported] = [total, reported, total - reported].map((count) =>
    count.toLocaleString('en'),
  );
  return `${all} series: ${ofReports} in reports, ${imported} from remote_write, OTLP, scraping and rules`;
}

interface RankingProps {
  readonly list: List;
  readonly stats: readonly Stat[];
  /** The number of all active series. */
  readonly total: number;
}

function Ranking({ list: { title, columns, routeOf }, stats, total }: RankingProps): JSX.Element {
  const hasShare = columns[1] === 'Series';
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      <div class="card table-card">
        <table>
          <thead>
            <tr>
              {[...columns, ...(hasShare ? ['Share'] : [])].map((column) => (
                <th key={column} scope="col">
                  {column}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {stats.map(({ name, value }) => {
              const to = routeOf(name);
              return (
                <tr key={name}>
                  <th scope="row">
                    <a href={formatRoute(to)} onClick={(event) => followLink(event, () => navigate(to))}>
                      <bdi>
                        <WrappedName name={name} />
                      </bdi>
                    </a>
                  </th>
                  <td class="number">{value.toLocaleString('en')}</td>
                  {hasShare && <td class="number muted">{((100 * value) / total).toFixed(1)}%</td>}
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </section>
  );
}
