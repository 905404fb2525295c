/** The frame of a panel on the grid. Its content exists, and queries, only while it is visible. */
import { interpolateText, type PlacedPanel } from '@ringwatch/dashboards';
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon, ICONS } from '../../chart/chart-actions.tsx';
import { enlarge, follow } from '../../chart/chart-time.ts';
import { viewer } from '../../live/viewer.ts';
import { EXPLORE, navigate, rangeOfSeconds, route } from '../../route.ts';
import { shownText } from '../../shell/shown-name.ts';
import { useBoard } from '../board-state.ts';
import { Description } from '../description.tsx';
import { LinkMenu, useLinks } from '../links/links.tsx';
import { ErrorNote, useAction } from '../use-action.tsx';
import { useIsVisible } from '../use-is-visible.ts';
import { PanelAlert } from './panel-alert.tsx';
import { Markdown, PanelBody } from './panel-body.tsx';
import { PanelId } from './panel-choices.ts';
import { withPanelMacros, type PanelCache } from './panel-data.ts';
import { queriesOf } from './panel-queries.ts';

export interface PanelCardProps {
  /** Identifies the enlarged panel in the URL. */
  readonly id: string;
  readonly placed: PlacedPanel;
  /** The editor's controls, which replace the viewer's. */
  readonly children?: ComponentChildren;
}

export function titleOf({ panel, scope }: Pick<PlacedPanel, 'panel' | 'scope'>): string {
  return shownText(interpolateText(panel.title ?? '', scope)).trim();
}

export function PanelCard({ id, placed, children }: PanelCardProps): JSX.Element {
  const { panel, scope, x, y, w, h } = placed;
  const [element, isVisible] = useIsVisible<HTMLElement>();
  const cache = useRef<PanelCache>({}).current;
  const { time } = useBoard();
  const [scrapeInterval, setScrapeInterval] = useState<number>();
  const extended = withPanelMacros(panel, scope, time, scrapeInterval);
  const title = titleOf({ panel, scope: extended });
  const expand = useLinks(extended);
  const ownRange = panel.range && !route.value.frozen && `last ${panel.range}`;
  const ownTime = [ownRange, panel.shift && `${panel.shift} earlier`].filter(Boolean).join(', ');
  const offersAlert = panel.type === 'timeseries' && viewer.value.rights.includes('configure');
  const position = { '--x': String(x + 1), '--y': String(y + 1), '--w': String(w), '--h': String(h) };
  return (
    <article
      ref={element}
      class={`card panel panel-${panel.type}`}
      aria-label={title || 'Panel'}
      style={position}
    >
      <header>
        {title && <h3 title={title}>{title}</h3>}
        {children === undefined && (
          <>
            <Description owner={title || 'the panel'} text={panel.description} scope={extended} />
            <LinkMenu owner={title || 'the panel'} links={expand(panel.links)} />
          </>
        )}
        {ownTime && <span class="muted">{ownTime}</span>}
        {children === undefined && offersAlert && (
          <PanelAlert title={title} read={() => queriesOf(placed, time, cache)} />
        )}
        {children ?? (
          <button
            type="button"
            class="quiet panel-enlarge"
            title="Enlarge"
            aria-label={`Enlarge ${title}`}
            onClick={() => enlarge(id)}
          >
            <Icon path={ICONS.enlarge} />
          </button>
        )}
      </header>
      <PanelId.Provider value={children === undefined ? id : undefined}>
        {isVisible && <PanelBody panel={panel} scope={scope} cache={cache} onMeasure={setScrapeInterval} />}
        {route.value.enlarged === id && <EnlargedPanel placed={placed} cache={cache} />}
      </PanelId.Provider>
    </article>
  );
}

function EnlargedPanel({
  placed,
  cache,
}: {
  readonly placed: PlacedPanel;
  readonly cache: PanelCache;
}): JSX.Element {
  const { panel, scope } = placed;
  const { time } = useBoard();
  const action = useAction();
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    return () => element?.close();
  }, []);
  const explore = (): void => {
    const queries = queriesOf(placed, time, cache);
    navigate({ ...EXPLORE, ...queries, frozen: time.frozen, range: rangeOfSeconds(time.rangeSeconds) });
  };
  const extended = withPanelMacros(panel, scope, time, cache.scrapeInterval);
  const title = titleOf({ panel, scope: extended }) || 'Panel';
  return (
    <dialog
      ref={dialog}
      class="card enlarged enlarged-panel"
      aria-label={`${title}, enlarged`}
      onCancel={() => enlarge(undefined)}
    >
      <div class="form-buttons">
        <h2>{title}</h2>
        {time.frozen && (
          <button type="button" class="button" onClick={follow}>
            Back to live
          </button>
        )}
        {panel.queries && (
          <button type="button" class="button" onClick={action.handler(explore)}>
            Open in Explore
          </button>
        )}
        <button type="button" class="button" autofocus onClick={() => enlarge(undefined)}>
          Close
        </button>
      </div>
      <ErrorNote error={action.error} />
      {panel.description && <Markdown text={panel.description} scope={extended} />}
      <PanelBody panel={panel} scope={scope} cache={cache} />
    </dialog>
  );
}
