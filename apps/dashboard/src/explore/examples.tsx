import type { JSX } from 'preact';
import type { Unit } from '../format/units.ts';
import { formatRoute, navigate, type ExploreRoute } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';

const EXAMPLES: readonly (readonly [title: string, expr: string, unit: Unit])[] = [
  ['CPU usage by role', '1 - avg by (role) (rate(cpu_seconds_total{mode="idle"}[5m]))', 'percent'],
  ['The 95th percentile of the load', 'quantile(0.95, load1)', 'number'],
  ['Received traffic of all hosts', 'sum(rate(network_receive_bytes_total[5m]))', 'bytes-per-second'],
  ['The number of reporting hosts', 'sum(up{job="ringwatch"})', 'number'],
];

/** Links to example queries, shown while the page has no query. */
export function Examples({ route }: { readonly route: ExploreRoute }): JSX.Element {
  return (
    <section class="card examples" aria-labelledby="examples-title">
      <h2 id="examples-title">Examples</h2>
      <ul>
        {EXAMPLES.map(([title, expr, unit]) => {
          const to = { ...route, queries: [expr], unit };
          return (
            <li key={expr}>
              <a href={formatRoute(to)} onClick={(event) => followLink(event, () => navigate(to))}>
                {title}
              </a>
              <code class="muted">{expr}</code>
            </li>
          );
        })}
      </ul>
    </section>
  );
}
