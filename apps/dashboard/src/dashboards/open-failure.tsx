import type { JSX } from 'preact';
import { DashboardLink } from './dashboard-link.tsx';
import { ErrorNote } from './use-action.tsx';

export function OpenFailure({ error }: { readonly error: unknown }): JSX.Element {
  return (
    <main class="page">
      <h1>The dashboard could not be opened</h1>
      <ErrorNote error={error} />
      <DashboardLink>All dashboards</DashboardLink>
    </main>
  );
}
