/** Tracks the marked host on the map: set by pointer, by keyboard, or on return from the host's page. */
import type { RefObject } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { takeLeftHost } from '../route.ts';
import type { Box } from './fleet-grid.ts';
import { boxOfCell, type FleetLayout } from './fleet-layout.ts';
import type { FleetHost } from './fleet-store.ts';

/** Minimum distance of a marked cell from the viewport's edges, about the height of the header. */
const SCROLL_MARGIN = 72;

export interface Mark {
  /** The marked cell. It follows its host when other hosts are added or removed. */
  readonly at: number | undefined;
  /** Marks a cell or clears the mark. A cell marked by keyboard is scrolled into view. */
  set(at: number | undefined, by: 'key' | 'pointer'): void;
}

export function useMark(
  frame: RefObject<HTMLElement | null>,
  hosts: readonly FleetHost[],
  layout: FleetLayout,
): Mark {
  const [hostId, setHostId] = useState<string | undefined>(undefined);
  const byKey = useRef(false);
  const index = hostId === undefined ? -1 : hosts.findIndex(({ id }) => id === hostId);
  const at = index < 0 ? undefined : index;
  useEffect(() => {
    const leftHost = takeLeftHost();
    if (leftHost === undefined || !hosts.some(({ id }) => id === leftHost)) return;
    frame.current?.focus({ preventScroll: true });
    byKey.current = true;
    setHostId(leftHost);
  }, []);
  useEffect(() => {
    if (at !== undefined && layout.width > 1 && byKey.current)
      scrollToCell(frame.current, boxOfCell(layout, at));
  }, [at, layout.width]);
  const set = (next: number | undefined, by: 'key' | 'pointer'): void => {
    byKey.current = by === 'key';
    setHostId(next === undefined ? undefined : hosts[next]?.id);
  };
  return { at, set };
}

function scrollToCell(frame: HTMLElement | null, cell: Box): void {
  if (frame === null) return;
  const top = frame.getBoundingClientRect().top + cell.y;
  const under = top + cell.height + SCROLL_MARGIN - innerHeight;
  const over = top - SCROLL_MARGIN;
  if (under > 0) scrollBy(0, under);
  else if (over < 0) scrollBy(0, over);
}
