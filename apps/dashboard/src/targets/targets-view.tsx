/** The page of the scrape targets and the checks of all agents, by job. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { AddLink } from '../add/add-link.tsx';
import { hasWords, labelPairs } from '../alerts/active-alerts.ts';
import { usePages } from '../alerts/use-pages.tsx';
import { PROMETHEUS_API } from '../chart/prometheus-api.ts';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { naturalOrder } from '../format/natural-order.ts';
import { JobLink } from '../jobs/job-link.tsx';
import { getJson } from '../live/rest.ts';
import type { TargetsRoute } from '../route.ts';
import { FindField } from '../shell/find-field.tsx';
import { shownName } from '../shell/shown-name.ts';
import { loadCheckResults, withCheckResults } from './check-results.ts';
import { TargetRow, type Target } from './target-row.tsx';
import { useViewText } from '../shell/use-view-option.ts';
import './targets.css';

interface TargetsResponse {
  readonly data: {
    readonly activeTargets: readonly Target[];
    readonly droppedTargets: readonly Target[];
    readonly droppedTargetCounts: Readonly<Record<string, number>>;
  };
  readonly warnings?: readonly string[];
}

const PATH = `${PROMETHEUS_API}/targets`;
const REFRESH_MS = 10_000;
const FIRST_JOBS = 30;
const FIRST_TARGETS = 10;
const JOB_LINKS_MAX = 12;
const STATES = ['Active', 'Down', 'Dropped'] as const;

export function TargetsView({ route }: { readonly route: TargetsRoute }): JSX.Element {
  const polled = usePolled(PATH, (signal) => getJson<TargetsResponse>(PATH, signal), REFRESH_MS);
  const checks = usePolled('', loadCheckResults, REFRESH_MS);
  const [chosen, setState] = useViewText('state');
  const state = STATES.find((name) => name === chosen) ?? 'Active';
  const { data, warnings = [] } = polled.value ?? {};
  const { droppedTargets = [], droppedTargetCounts = {} } = data ?? {};
  const activeTargets = useMemo(
    () => (data ? withCheckResults(data.activeTargets, checks.value?.probes ?? new Map()) : []),
    [data, checks.value],
  );
  const lists = { Active: activeTargets, Down: activeTargets.filter(isDown), Dropped: droppedTargets };
  const dropped = Object.values(droppedTargetCounts).reduce((sum, count) => sum + count, 0);
  const jobs = byJob(lists[state].filter((target) => matches(target, route.find)));
  const { shown, more } = usePages(jobs, FIRST_JOBS, 'jobs');
  return (
    <main class="page targets" aria-busy={polled.loading}>
      <div class="page-head">
        <h1>Targets</h1>
      </div>
      <div class="toolbar">
        <FindField route={route} placeholder="Job, address, label or error" />
        <div class="segments" role="group" aria-label="State">
          {STATES.map((name) => (
            <button
              key={name}
              type="button"
              aria-pressed={name === state}
              onClick={() => setState(name === 'Active' ? '' : name)}
            >
              {name} {name === 'Dropped' ? dropped : lists[name].length}
            </button>
          ))}
        </div>
      </div>
      <QueryNotes polled={polled} warnings={warnings} />
      {polled.problem === undefined && <QueryNotes polled={checks} warnings={checks.value?.warnings ?? []} />}
      {polled.loading && <p class="muted">Loading …</p>}
      {state === 'Dropped' && dropped > droppedTargets.length && (
        <p class="note note-info">Agents list only the first dropped targets of each job.</p>
      )}
      {data && jobs.length === 0 && (
        <p class="note note-info" role="status">
          {activeTargets.length + dropped > 0 ? 'No target matches.' : 'No agent reports targets.'}
          <AddLink what="exporter">Add an exporter</AddLink>
          <AddLink what="check">Add a check</AddLink>
        </p>
      )}
      {shown.map(([name, targets]) => (
        <Job key={name} name={name} targets={targets} />
      ))}
      {more}
    </main>
  );
}

function Job({ name, targets }: { readonly name: string; readonly targets: readonly Target[] }): JSX.Element {
  const { shown, more } = usePages(targets, FIRST_TARGETS, 'targets');
  const up = targets.filter(({ health }) => health === 'up').length;
  // Relabelling can give the targets of one scrape configuration other jobs.
  const jobs = [...new Set(targets.flatMap(({ labels }) => labels?.['job'] ?? []))];
  return (
    <section>
      <div class="job-head">
        <h2>
          <bdi>{shownName(name)}</bdi>{' '}
          <span class="muted">
            {targets[0]?.health === undefined ? targets.length : `${up} of ${targets.length} up`}
          </span>
        </h2>
        {jobs.slice(0, JOB_LINKS_MAX).map((job) => (
          <JobLink key={job} job={job} class="button" label={`Dashboard of ${shownName(job)}`}>
            {job === name ? 'Dashboard' : `Dashboard of ${shownName(job)}`}
          </JobLink>
        ))}
      </div>
      <ul class="card">
        {shown.map((target, i) => (
          <TargetRow
            key={JSON.stringify([target.agent, target.scrapeUrl, target.labels ?? i])}
            target={target}
          />
        ))}
      </ul>
      {more}
    </section>
  );
}

function isDown({ health }: Target): boolean {
  return health === 'down';
}

function matches(
  { scrapePool, agent, scrapeUrl = '', lastError = '', labels, discoveredLabels }: Target,
  find: string,
): boolean {
  return (
    find === '' ||
    hasWords(find, [scrapePool, agent, scrapeUrl, lastError, ...labelPairs(labels ?? discoveredLabels)])
  );
}

/** Failing targets and their jobs come first. */
function byJob(targets: readonly Target[]): [string, Target[]][] {
  const jobs = new Map<string, Target[]>();
  const sorted = targets.toSorted(
    (a, b) =>
      Number(isDown(b)) - Number(isDown(a)) ||
      naturalOrder(a.scrapePool, b.scrapePool) ||
      naturalOrder(a.scrapeUrl ?? '', b.scrapeUrl ?? ''),
  );
  for (const target of sorted) {
    const members = jobs.get(target.scrapePool) ?? [];
    members.push(target);
    jobs.set(target.scrapePool, members);
  }
  return [...jobs];
}
