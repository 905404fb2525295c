import type { JSX } from 'preact';
import type { DashboardsRoute } from '../route.ts';

export function DashboardsView({ route }: { readonly route: DashboardsRoute }): JSX.Element {
  return (
    <main class="page">
      <h1>{route.key ?? 'Dashboards'}</h1>
    </main>
  );
}
