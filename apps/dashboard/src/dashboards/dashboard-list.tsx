import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { usePolled } from '../chart/use-polled.ts';
import { formatRoute, navigate, type DashboardsRoute } from '../route.ts';
import { DialogButton } from '../shell/dialog-button.tsx';
import { followLink } from '../shell/host-link.tsx';
import { lazyPart } from '../shell/lazy-view.tsx';
import { shownText } from '../shell/shown-name.ts';
import { openDashboard } from './dashboard-link.tsx';
import { createDashboard, getDashboard, listDashboards } from './dashboards-api.ts';
import { storeDraft } from './editing/draft.ts';
import { Form, TextField } from './editing/form.tsx';
import { ErrorNote } from './use-action.tsx';

const REFRESH_MS = 30_000;

const ImportForm = lazyPart(async () => (await import('./editing/import-form.tsx')).ImportForm);

export function DashboardList({ route }: { readonly route: DashboardsRoute }): JSX.Element {
  const { value, problem, loading } = usePolled('', listDashboards, REFRESH_MS);
  const [find, setFind] = useState('');
  useEffect(() => {
    document.title = 'Dashboards · ringwatch';
  }, []);
  const all = value?.dashboards.toSorted((a, b) => a.title.localeCompare(b.title)) ?? [];
  const found = all.filter(({ title, tags }) =>
    [title, ...tags].join(' ').toLowerCase().includes(find.trim().toLowerCase()),
  );
  return (
    <main class="page" aria-busy={loading}>
      <div class="page-head range-head">
        <h1>Dashboards</h1>
        {value?.maySave && (
          <div class="toolbar">
            <DialogButton title="Import">{() => <ImportForm listing={value} />}</DialogButton>
            <DialogButton title="New dashboard">{() => <NewDashboard />}</DialogButton>
          </div>
        )}
      </div>
      <ErrorNote error={problem} />
      {all.length > 0 && (
        <div class="toolbar">
          <TextField title="Find by title or tag" value={find} onChange={setFind} />
        </div>
      )}
      {all.length > 0 && found.length === 0 && <p class="muted">No dashboard matches.</p>}
      {value && all.length === 0 && (
        <p class="note note-info">
          No dashboard is saved yet.{' '}
          {value.maySave
            ? 'Create one, import Grafana JSON, or choose “Add to dashboard” in Explore.'
            : 'Saving needs the right configure:dashboards.'}
        </p>
      )}
      <ul class="dashboard-list">
        {found.map(({ key, title, tags }) => {
          const to = { ...route, key };
          const open = (): void => {
            navigate(to);
            scrollTo(0, 0);
          };
          return (
            <li key={key}>
              <a class="card" href={formatRoute(to)} onClick={(event) => followLink(event, open)}>
                <b>{shownText(title)}</b> <span class="muted">{shownText(tags.join(', '))}</span>
              </a>
            </li>
          );
        })}
      </ul>
    </main>
  );
}

function NewDashboard(): JSX.Element {
  const [title, setTitle] = useState('');
  const create = async (): Promise<void> => {
    const key = await createDashboard({ title: title.trim(), rows: [] });
    storeDraft(key, await getDashboard(key));
    openDashboard(key);
  };
  return (
    <Form submit="Create" onSubmit={create}>
      <TextField title="Title" required autofocus value={title} onChange={setTitle} />
    </Form>
  );
}
