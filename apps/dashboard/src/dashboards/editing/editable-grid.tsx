/** A row's panels with handles to move and resize them, by pointer or by arrow keys. */
import { GRID_COLUMNS, placePanels, type Panel, type Scope } from '@ringwatch/dashboards';
import type { ComponentChildren, JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { Icon } from '../../chart/chart-actions.tsx';
import { GRID_ROW_PIXELS } from '../board.tsx';
import { PanelCard, titleOf } from '../panels/panel-card.tsx';
import { adjustPanel, duplicatePanel, stepPanel } from './document-edits.ts';

export interface EditableGridProps {
  readonly panels: readonly Panel[];
  readonly scope: Scope;
  /** Renders the button that edits a panel. */
  children(panel: Panel, index: number, title: string): ComponentChildren;
  onChange(panels: Panel[]): void;
}

type Gesture = 'move' | 'resize';

const ARROWS: Readonly<Record<string, readonly [x: number, y: number]>> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
};
const MOVE_ICON = 'M8 1.5v13M1.5 8h13M6 3.5l2-2 2 2M6 12.5l2 2 2-2M3.5 6l-2 2 2 2M12.5 6l2 2-2 2';
const RESIZE_ICON = 'M14 6l-8 8M14 11l-3 3';
const DUPLICATE_ICON = 'M5.5 5.5h8v8h-8zM2.5 10.5v-8h8';
const DELETE_ICON = 'M2.5 4h11M6 4V2h4v2M4 4l.6 10h6.8l.6-10';

export function EditableGrid({ panels, scope, children, onChange }: EditableGridProps): JSX.Element {
  const grid = useRef<HTMLDivElement>(null);
  const start = useRef<{ x: number; y: number }>(undefined);
  const [preview, setPreview] = useState<Panel[]>();

  const handleOf = (index: number, gesture: Gesture): JSX.IntrinsicElements['button'] => {
    const adjust = (x: number, y: number): Panel[] =>
      adjustPanel(panels, index, gesture === 'move' ? { x, y } : { w: x, h: y });
    return {
      type: 'button',
      class: `quiet panel-${gesture}`,
      title: `Drag, or use the arrow keys, to ${gesture} the panel`,
      onPointerDown: (event) => {
        event.currentTarget.setPointerCapture(event.pointerId);
        start.current = { x: event.pageX, y: event.pageY };
      },
      onPointerMove: ({ pageX, pageY }) => {
        if (!start.current || !grid.current) return;
        const columns = Math.round(((pageX - start.current.x) * GRID_COLUMNS) / grid.current.clientWidth);
        setPreview(adjust(columns, Math.round((pageY - start.current.y) / GRID_ROW_PIXELS)));
      },
      onLostPointerCapture: () => {
        start.current = undefined;
        if (preview) onChange(preview);
        setPreview(undefined);
      },
      onKeyDown: (event) => {
        const arrow = ARROWS[event.key];
        if (arrow === undefined) return;
        event.preventDefault();
        onChange(gesture === 'move' ? stepPanel(panels, index, ...arrow) : adjust(...arrow));
      },
    };
  };

  // The elements keep their order, because a moved element would lose the pointer and the focus.
  const placed = placePanels(preview ?? panels, scope, { repeats: false }).placed.sort(
    (a, b) => a.index - b.index,
  );
  return (
    <div ref={grid} class="panel-grid editable">
      {placed.map((each) => {
        const { index } = each;
        const panel = panels[index] as Panel;
        const title = titleOf(each) || 'panel';
        return (
          <PanelCard key={index} id="" placed={{ ...each, panel }}>
            <button {...handleOf(index, 'move')} aria-label={`Move ${title}`}>
              <Icon path={MOVE_ICON} />
            </button>
            {children(panel, index, title)}
            <button
              type="button"
              class="quiet"
              title="Duplicate"
              aria-label={`Duplicate ${title}`}
              onClick={() => onChange(duplicatePanel(panels, panel))}
            >
              <Icon path={DUPLICATE_ICON} />
            </button>
            <button
              type="button"
              class="quiet"
              title="Delete"
              aria-label={`Delete ${title}`}
              onClick={() => onChange(panels.toSpliced(index, 1))}
            >
              <Icon path={DELETE_ICON} />
            </button>
            <button {...handleOf(index, 'resize')} aria-label={`Resize ${title}`}>
              <Icon path={RESIZE_ICON} />
            </button>
          </PanelCard>
        );
      })}
    </div>
  );
}
