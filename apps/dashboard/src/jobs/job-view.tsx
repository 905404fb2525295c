/** The generated dashboard of a job. */
import { buildJobDashboard, discoverJob, type Dashboard } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { boardTimeOf, spanOf } from '../dashboards/board-state.ts';
import { Board } from '../dashboards/board.tsx';
import { createDashboard, getDashboard, listDashboards } from '../dashboards/dashboards-api.ts';
import { storeDraft } from '../dashboards/editing/draft.ts';
import { Form, TextField } from '../dashboards/editing/form.tsx';
import { ShareLink } from '../dashboards/share-link.tsx';
import { RangeControls } from '../chart/range-controls.tsx';
import { navigate, rangeOfSeconds, type DashboardsRoute } from '../route.ts';
import { DialogButton } from '../shell/dialog-button.tsx';
import { shownName } from '../shell/shown-name.ts';
import { Waiting } from '../shell/waiting.tsx';
import { SeriesLister } from './jobs-api.ts';

interface Generated {
  readonly dashboard: Dashboard;
  readonly gaps: readonly string[];
}

const REFRESH_MS = 60_000;
/** The first scrape of a new target may be seconds away. */
const WAITING_REFRESH_MS = 5_000;

function chooseRefreshMs({ dashboard, gaps }: Generated): number {
  // A target that is down has only the row of its targets.
  return dashboard.rows.length < 2 || gaps.length > 0 ? WAITING_REFRESH_MS : REFRESH_MS;
}

export function JobView({
  job,
  route,
}: {
  readonly job: string;
  readonly route: DashboardsRoute;
}): JSX.Element {
  const time = boardTimeOf({ title: job, rows: [] }, route, 0);
  const polled = usePolled(
    JSON.stringify([time.frozen, time.rangeSeconds]),
    async (signal): Promise<Generated> => {
      const lister = new SeriesLister(spanOf(time), signal);
      return { dashboard: buildJobDashboard(await discoverJob(job, lister)), gaps: [...lister.gaps] };
    },
    chooseRefreshMs,
  );
  const { value: listing } = usePolled('', listDashboards, undefined);
  // The same object keeps the panels and their data.
  const dashboard = useMemo(() => polled.value?.dashboard, [JSON.stringify(polled.value?.dashboard)]);
  const notes = <QueryNotes polled={polled} warnings={polled.value?.gaps ?? []} />;
  if (dashboard === undefined && polled.loading) return <Waiting what="the job" />;
  if (dashboard === undefined || dashboard.rows.length === 0)
    return (
      <main class="page">
        <div class="page-head range-head">
          <h1>
            Job <bdi>{shownName(job)}</bdi>
          </h1>
          <RangeControls range={route.range ?? rangeOfSeconds(time.rangeSeconds)} />
        </div>
        {notes}
        {dashboard && (
          <p class="note note-info" role="status">
            The job has no series in the time shown. A new target appears after its first scrape.
          </p>
        )}
      </main>
    );
  return (
    <Board dashboard={dashboard} route={route} note={notes}>
      <DialogButton title="Share">
        {() => <ShareLink saved={{ key: 'job', value: dashboard }} />}
      </DialogButton>
      {listing?.maySave && !listing.stale && (
        <DialogButton title="Save and edit">
          {() => <SaveForm dashboard={dashboard} route={route} />}
        </DialogButton>
      )}
    </Board>
  );
}

function SaveForm({
  dashboard,
  route,
}: {
  readonly dashboard: Dashboard;
  readonly route: DashboardsRoute;
}): JSX.Element {
  const [title, setTitle] = useState(dashboard.title);
  const save = async (): Promise<void> => {
    const key = await createDashboard({ ...dashboard, title: title.trim() });
    storeDraft(key, await getDashboard(key).catch(() => undefined));
    navigate({ ...route, key, job: undefined });
  };
  return (
    <Form submit="Save" titles={{ title: 'Title' }} onSubmit={save}>
      <p class="muted">
        This view is generated from the job's metrics. A saved copy is an ordinary dashboard, which gets no
        panels for metrics that appear later.
      </p>
      <TextField title="Title" required autofocus value={title} onChange={setTitle} />
    </Form>
  );
}
