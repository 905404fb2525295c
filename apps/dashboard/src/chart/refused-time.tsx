import type { JSX } from 'preact';
import { route } from '../route.ts';

/** Explains why the time range in the URL is invalid. */
export function RefusedTime(): JSX.Element | null {
  const { refusedTime } = route.value;
  if (refusedTime === undefined) return null;
  return (
    <p class="note note-error" role="alert">
      <b>The time range in the URL is invalid.</b> {refusedTime}.
    </p>
  );
}
