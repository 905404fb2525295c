import type { JSX } from 'preact';
import { EXPLORE, formatRoute, navigate, rangeOfSeconds, route, type TimeSpan } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import type { ChartShape } from './chart-shape.ts';
import { enlarge, toggleTable } from './chart-time.ts';

export interface ChartActionsProps {
  readonly shape: ChartShape;
  readonly span: TimeSpan;
  readonly queries: readonly string[];
  /** True inside the dialog of an enlarged chart. */
  readonly enlarged: boolean;
}

export const ICONS = {
  explore: 'M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M10.5 10.5 14 14',
  enlarge: 'M9.5 2.5h4v4M13.5 2.5 9.5 6.5M6.5 13.5h-4v-4M2.5 13.5l4-4',
  close: 'M3.5 3.5l9 9M12.5 3.5l-9 9',
};

/** The buttons of a chart: Numbers, Open in Explore, and Enlarge or Close. */
export function ChartActions({ shape, span, queries, enlarged }: ChartActionsProps): JSX.Element {
  const { id, title, unit } = shape;
  const { frozen, compare, tables } = route.value;
  const explore = {
    ...EXPLORE,
    queries,
    unit,
    frozen,
    compare,
    range: rangeOfSeconds(span.end - span.start),
  };
  return (
    <div class="chart-actions">
      <button
        type="button"
        class="quiet"
        aria-pressed={tables.includes(id)}
        aria-label={`${title} in numbers`}
        onClick={() => toggleTable(id)}
      >
        Numbers
      </button>
      {queries.length > 0 && (
        <a
          class="quiet icon"
          title="Open in Explore"
          aria-label={`Open ${title} in Explore`}
          href={formatRoute(explore)}
          onClick={(event) => followLink(event, () => navigate(explore))}
        >
          <Icon path={ICONS.explore} />
        </a>
      )}
      <button
        type="button"
        class="quiet icon"
        autofocus={enlarged}
        title={enlarged ? 'Close' : 'Enlarge'}
        aria-label={enlarged ? 'Close' : `Enlarge ${title}`}
        onClick={() => enlarge(enlarged ? undefined : id)}
      >
        <Icon path={enlarged ? ICONS.close : ICONS.enlarge} />
      </button>
    </div>
  );
}

export function Icon({ path }: { readonly path: string }): JSX.Element {
  return (
    <svg width="14" height="14" viewBox="0 0 16 16" aria-hidden="true">
      <path class="icon-line" d={path} />
    </svg>
  );
}
