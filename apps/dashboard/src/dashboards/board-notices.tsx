/** Shows the notices about the panels' data once, because they would cover a small panel. */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import { INFO, isInfo } from '../chart/prometheus-api.ts';

/** A notice that ends in a position concerns the author of the query. */
const POSITION = /\(\d+:\d+\)$/;
const NOTICES_MAX = 5;

const notices = signal<readonly string[]>([]);

/** Adds the notices among a panel's warnings. They stay when the panel is scrolled out of view. */
export function useBoardNotices(warnings: readonly string[] | undefined): void {
  useEffect(() => {
    const own = (warnings ?? []).filter((text) => isInfo(text) && !POSITION.test(text));
    const all = [...new Set([...notices.peek(), ...own])].slice(0, NOTICES_MAX);
    if (all.length > notices.peek().length) notices.value = all;
  }, [warnings]);
}

/** @param time identifies the displayed time. A change removes the notices. */
export function BoardNotices({ time }: { readonly time: string }): JSX.Element | null {
  useLayoutEffect(() => () => void (notices.value = []), [time]);
  if (notices.value.length === 0) return null;
  return (
    <p class="note note-info query-note" role="status">
      <b>Note.</b> {notices.value.map((text) => text.slice(INFO.length)).join('; ')}
    </p>
  );
}
