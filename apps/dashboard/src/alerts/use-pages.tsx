import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

export interface Pages<T> {
  readonly shown: readonly T[];
  /** The button that shows more items, or null if all are shown. */
  readonly more: JSX.Element | null;
}

/** Limits a long list, so that the size of the page does not depend on it. */
export function usePages<T>(items: readonly T[], first: number, noun: string): Pages<T> {
  const [count, setCount] = useState(first);
  const hidden = items.length - count;
  const more =
    hidden > 0 ? (
      <button type="button" class="button show-more" onClick={() => setCount(2 * count)}>
        Show more {noun} ({hidden} hidden)
      </button>
    ) : null;
  return { shown: items.slice(0, count), more };
}
