/** The jobs of a host, with the figures of their requests. They come before the host's charts. */
import {
  discoverJob,
  headlineFigures,
  INSTANCE_VARIABLE,
  unitScaleOf,
  type Figure,
} from '@ringwatch/dashboards';
import { promqlString } from '@ringwatch/host-measures';
import type { JSX } from 'preact';
import { queryInstant } from '../chart/prometheus-api.ts';
import { shownSpan } from '../chart/query-steps.ts';
import { usePolled } from '../chart/use-polled.ts';
import { formatValue } from '../format/units.ts';
import type { HostRoute } from '../route.ts';
import { hostMatchers, instancePattern, type Matchers } from '../samples/host-series.ts';
import { IMPORTED_METRICS_ID } from '../samples/series-charts.tsx';
import { shownName } from '../shell/shown-name.ts';
import { JobLink } from './job-link.tsx';
import { SeriesLister } from './jobs-api.ts';
import './jobs.css';

interface HostJob {
  readonly job: string;
  /** The alternatives that select the host's series. */
  readonly alternatives: readonly Matchers[];
}

/** Each job makes about ten requests per refresh. */
const JOBS_WITH_FIGURES_MAX = 6;
const JOBS_MAX = 24;
const REFRESH_MS = 60_000;
const RATE_WINDOW = '5m';

export function HostJobs({ route }: { readonly route: HostRoute }): JSX.Element {
  const { hostId, frozen, range } = route;
  const { value: jobs = [] } = usePolled(
    JSON.stringify(frozen ?? range),
    (signal) => listJobs(hostId, new SeriesLister(shownSpan(route), signal)),
    frozen ? undefined : REFRESH_MS,
  );
  const showMetrics = (): void => document.getElementById(IMPORTED_METRICS_ID)?.scrollIntoView();
  return (
    <>
      <ul class="host-jobs" aria-label="Jobs">
        {jobs.slice(0, JOBS_MAX).map((job, at) => (
          <li key={job.job}>
            <JobCard {...job} route={route} hasFigures={at < JOBS_WITH_FIGURES_MAX} />
          </li>
        ))}
      </ul>
      <button type="button" class="button" onClick={showMetrics}>
        Go to imported metrics
      </button>
    </>
  );
}

function toSelector(matchers: Matchers): string {
  return `{${['__name__!=""', ...matchers].join(', ')}}`;
}

async function listJobs(hostId: string, lister: SeriesLister): Promise<HostJob[]> {
  const pattern = ['host_name=""', `instance=~${promqlString(instancePattern(hostId))}`];
  const all = hostMatchers(hostId, await lister.labelValues('instance', [toSelector(pattern)]));
  const listed = await Promise.all(all.map((matchers) => lister.jobs([toSelector(matchers)])));
  const jobs = [...new Set(listed.flat())].sort();
  return jobs.map((job) => ({ job, alternatives: all.filter((_, at) => listed[at]?.includes(job)) }));
}

interface JobCardProps extends HostJob {
  readonly route: HostRoute;
  readonly hasFigures: boolean;
}

interface JobSummary {
  readonly instances: readonly string[];
  readonly targets: string | undefined;
  readonly isDown: boolean;
  readonly figures: readonly (readonly [title: string, text: string])[];
}

function JobCard(props: JobCardProps): JSX.Element {
  const { job, alternatives, route, hasFigures } = props;
  const { value: summary } = usePolled(
    JSON.stringify([alternatives, route.frozen ?? route.range, hasFigures]),
    async (signal) => (hasFigures ? loadSummary(props, signal) : undefined),
    route.frozen ? undefined : REFRESH_MS,
  );
  const { instances = [], targets, isDown, figures = [] } = summary ?? {};
  return (
    <JobLink
      job={job}
      variables={instances.length > 0 ? { [INSTANCE_VARIABLE]: instances } : {}}
      class="card job-card"
    >
      <span class="job-name">
        <b>
          Job <bdi>{shownName(job)}</bdi>
        </b>{' '}
        {targets && (
          <span class={`status-text ${isDown ? 'status-offline' : 'status-online'}`}>{targets}</span>
        )}
      </span>
      <span class="job-figures">
        {figures.length === 0 && <span class="muted">Open its dashboard</span>}
        {figures.map(([title, text]) => (
          <span key={title}>
            <span class="muted">{title}</span> {text}{' '}
          </span>
        ))}
      </span>
    </JobLink>
  );
}

async function loadSummary(
  { job, alternatives, route }: JobCardProps,
  signal: AbortSignal,
): Promise<JobSummary> {
  const span = shownSpan(route);
  const lister = new SeriesLister(span, signal);
  // The series of one job name their host in the same way.
  const [matchers = []] = alternatives;
  const own = [`job=${promqlString(job)}`, ...matchers];
  const valueOf = async (expr: string): Promise<number | undefined> => {
    const { series } = await queryInstant(expr, route.frozen?.end, 1, signal);
    return series[0] && Number(series[0].values[0]?.[1]);
  };
  const [profile, instances, up, total] = await Promise.all([
    discoverJob(job, lister, matchers),
    lister.labelValues('instance', [toSelector(own)]),
    // The `up` of a check is 1 even if the check fails.
    valueOf(`sum(probe_success{${own.join(', ')}} or up{${own.join(', ')}})`),
    valueOf(`count(up{${own.join(', ')}})`),
  ]);
  const figures = await Promise.all(
    headlineFigures(profile, matchers, RATE_WINDOW).map(
      async (figure) => [figure.title, formatFigure(await valueOf(figure.expr), figure)] as const,
    ),
  );
  return {
    instances,
    targets: total === undefined ? undefined : `${up} of ${total} up`,
    isDown: up !== total,
    figures,
  };
}

function formatFigure(value: number | undefined, { unit }: Figure): string {
  if (unit === 'reqps') return formatValue(value, 'per-second');
  if (unit === 'percentunit') return formatValue(value, 'percent');
  return formatValue(value && value * unitScaleOf(unit).factor, 'seconds');
}
