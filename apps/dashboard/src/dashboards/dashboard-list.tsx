import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { usePolled } from '../chart/use-polled.ts';
import { JobList } from '../jobs/job-list.tsx';
import type { DashboardsRoute } from '../route.ts';
import { DialogButton } from '../shell/dialog-button.tsx';
import { lazyPart } from '../shell/lazy-view.tsx';
import { DashboardFinder } from './dashboard-finder.tsx';
import { openDashboard } from './dashboard-link.tsx';
import { createDashboard, getDashboard, listDashboards } from './dashboards-api.ts';
import { storeDraft } from './editing/draft.ts';
import { Form, TextField } from './editing/form.tsx';
import { StaleNote } from './stale-note.tsx';
import { ErrorNote } from './use-action.tsx';

const REFRESH_MS = 30_000;

const ImportForm = lazyPart(async () => (await import('./editing/import-form.tsx')).ImportForm);

export function DashboardList({ route }: { readonly route: DashboardsRoute }): JSX.Element {
  const { value, problem, loading } = usePolled('', listDashboards, REFRESH_MS);
  useEffect(() => {
    document.title = 'Dashboards · ringwatch';
  }, []);
  const all = value?.dashboards ?? [];
  return (
    <main class="page" aria-busy={loading}>
      <div class="page-head range-head">
        <h1>Dashboards</h1>
        {value?.maySave && (
          <div class="toolbar">
            <DialogButton title="Import" hidesButton={Boolean(value.stale)}>
              {() => <ImportForm listing={value} />}
            </DialogButton>
            <DialogButton title="New dashboard" hidesButton={Boolean(value.stale)}>
              {() => <NewDashboard />}
            </DialogButton>
          </div>
        )}
      </div>
      <ErrorNote error={problem} />
      <StaleNote subject="This list" stale={value?.stale} />
      {all.length > 0 && <DashboardFinder dashboards={all} route={route} />}
      {value && all.length === 0 && (
        <p class="note note-info">
          No dashboard is saved yet.{' '}
          {value.maySave
            ? 'Create one, import Grafana JSON, or choose “Add to dashboard” in Explore.'
            : 'Saving needs the right configure:dashboards.'}
        </p>
      )}
      <JobList />
    </main>
  );
}

function NewDashboard(): JSX.Element {
  const [title, setTitle] = useState('');
  const create = async (): Promise<void> => {
    const key = await createDashboard({ title: title.trim(), rows: [] });
    storeDraft(key, await getDashboard(key).catch(() => undefined));
    openDashboard(key);
  };
  return (
    <Form submit="Create" titles={{ title: 'Title' }} onSubmit={create}>
      <TextField title="Title" required autofocus value={title} onChange={setTitle} />
    </Form>
  );
}
