/** A dashboard: its controls, variables and rows. */
import {
  interpolateText,
  placePanels,
  repeatFor,
  REPEATS_MAX,
  type Dashboard,
  type Row,
  type Scope,
} from '@ringwatch/dashboards';
import type { ComponentChildren, JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { PausedBar } from '../chart/paused-bar.tsx';
import { RangeControls } from '../chart/range-controls.tsx';
import { RefusedTime } from '../chart/refused-time.tsx';
import { skipSharedResults } from '../live/rest.ts';
import { navigate, rangeOfSeconds, type DashboardsRoute } from '../route.ts';
import { shownText } from '../shell/shown-name.ts';
import { BoardNotices } from './board-notices.tsx';
import { BoardContext, boardTimeOf, useBoard, useBoardState } from './board-state.ts';
import { Description } from './description.tsx';
import { LinkBar } from './links/dashboard-links.tsx';
import { PanelCard } from './panels/panel-card.tsx';
import { withPanelMacros } from './panels/panel-data.ts';
import { useIsVisible } from './use-is-visible.ts';
import { VariableBar, VariableNotes } from './variable-bar.tsx';
import { usePinnedVariables } from './variable-pins.ts';

export interface BoardProps {
  readonly dashboard: Dashboard;
  readonly route: DashboardsRoute;
  /** The buttons beside the title. */
  readonly children?: ComponentChildren;
  /** A note above the rows. */
  readonly note?: JSX.Element;
  /** Replaces the rows while the dashboard is edited. */
  readonly editor?: JSX.Element;
}

/** The height of a grid row with its gap, as in dashboards.css. */
export const GRID_ROW_PIXELS = 38;

export function Board({ dashboard, route, children, note, editor }: BoardProps): JSX.Element {
  const [reloads, setReloads] = useState(0);
  const reload = (): void => {
    skipSharedResults();
    setReloads(reloads + 1);
  };
  const time = boardTimeOf(dashboard, route, reloads);
  const { state, loading } = useBoardState(dashboard, route.variables, time);
  // In the editor, a value in the URL would hide a change of the variable's default.
  usePinnedVariables(route, loading || editor ? undefined : state);
  return (
    <main class="page board" aria-busy={loading}>
      <div class="toolbar board-title">
        <div class="board-name">
          <h1>{shownText(dashboard.title)}</h1>
          {state && (
            <BoardContext.Provider value={state}>
              <Description owner="the dashboard" text={dashboard.description} scope={state.scope} />
            </BoardContext.Provider>
          )}
        </div>
        <button type="button" class="button" onClick={reload}>
          Refresh
        </button>
        {children}
      </div>
      <div class="board-bar">
        {state && <VariableBar route={route} variables={state.variables} />}
        <RangeControls range={route.range ?? rangeOfSeconds(time.rangeSeconds)} />
      </div>
      <RefusedTime />
      {note}
      {state === undefined && <p class="muted">Loading the variables …</p>}
      {state && (
        <BoardContext.Provider value={state}>
          {dashboard.links && <LinkBar links={dashboard.links} ownKey={route.key} />}
          <VariableNotes />
          <BoardNotices time={JSON.stringify([state.time.frozen, state.time.rangeSeconds])} />
          <h2 class="visually-hidden">Panels</h2>
          {editor ??
            dashboard.rows.map((row, index) => (
              <RepeatedRow key={index} id={String(index)} row={row} route={route} />
            ))}
          {dashboard.rows.every(({ panels }) => panels.length === 0) && (
            <p class="note note-info">
              This dashboard has no panels. Choose “{editor ? 'Add panel' : 'Edit'}” to add one.
            </p>
          )}
        </BoardContext.Provider>
      )}
      <PausedBar counts={false} />
    </main>
  );
}

interface RowProps {
  readonly id: string;
  readonly row: Row;
  readonly route: DashboardsRoute;
}

function RepeatedRow({ id, row, route }: RowProps): JSX.Element {
  const { scope } = useBoard();
  const { copies, omitted } = useMemo(() => repeatFor(row.repeat, scope), [row, scope]);
  return (
    <>
      {copies.map((copy) => (
        <RowSection key={copy.key} id={joinIds(id, copy.key)} row={row} route={route} scope={copy.scope} />
      ))}
      <Omitted count={omitted} />
    </>
  );
}

function joinIds(outer: string, inner: string): string {
  return `${outer} ${inner}`.trim().replaceAll(/ +/g, '-');
}

function holdsEnlarged({ id, route }: RowProps): boolean {
  return route.enlarged?.startsWith(`${id}-`) ?? false;
}

function RowSection(props: RowProps & { readonly scope: Scope }): JSX.Element {
  const { id, row, scope, route } = props;
  const { time } = useBoard();
  const isToggled = route.toggledRows.includes(id);
  const isOpen = isToggled === (row.collapsed ?? false) || holdsEnlarged(props);
  const toggle = (): void => {
    const toggledRows = isToggled
      ? route.toggledRows.filter((each) => each !== id)
      : [...route.toggledRows, id];
    navigate({ ...route, toggledRows }, 'replace');
  };
  return (
    <div class="board-row">
      {(row.title || row.collapsed) && (
        <h2>
          <button type="button" aria-expanded={isOpen} onClick={toggle}>
            {shownText(interpolateText(row.title ?? '', withPanelMacros({}, scope, time))) || 'Row'}{' '}
            {!isOpen && (
              <span class="muted">
                {row.panels.length} {row.panels.length === 1 ? 'panel' : 'panels'}
              </span>
            )}
          </button>
        </h2>
      )}
      {isOpen && <PanelGrid {...props} />}
    </div>
  );
}

function PanelGrid(props: RowProps & { readonly scope: Scope }): JSX.Element {
  const { id, row, scope } = props;
  const { placed, omitted } = useMemo(() => placePanels(row.panels, scope), [row, scope]);
  // Repeated rows can have 25,000 panels, so they get their elements when they are scrolled to.
  const [element, wasVisible] = useIsVisible<HTMLDivElement>({ once: true });
  const isMounted = wasVisible || row.repeat === undefined || holdsEnlarged(props);
  const height = Math.max(0, ...placed.map(({ y, h }) => y + h)) * GRID_ROW_PIXELS;
  return (
    <>
      <div ref={element} class="panel-grid" style={{ minHeight: `${isMounted ? 0 : height}px` }}>
        {isMounted &&
          placed.map((each) => <PanelCard key={each.key} id={joinIds(id, each.key)} placed={each} />)}
      </div>
      <Omitted count={omitted} />
    </>
  );
}

function Omitted({ count }: { readonly count: number }): JSX.Element | null {
  if (count === 0) return null;
  return (
    <p class="note note-warn">
      {count} more copies are not shown: a repeat has at most {REPEATS_MAX}. Select fewer values.
    </p>
  );
}
