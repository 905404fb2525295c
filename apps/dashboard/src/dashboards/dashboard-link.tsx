import type { ComponentChildren, JSX } from 'preact';
import { DASHBOARDS, formatRoute, navigate } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';

/** Without a key, it opens the list. */
export function openDashboard(key?: string): void {
  navigate({ ...DASHBOARDS, key });
  scrollTo(0, 0);
}

export function DashboardLink({
  to,
  children,
}: {
  readonly to?: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <a
      class="dashboard-link"
      href={formatRoute({ ...DASHBOARDS, key: to })}
      onClick={(event) => followLink(event, () => openDashboard(to))}
    >
      {children}
    </a>
  );
}
