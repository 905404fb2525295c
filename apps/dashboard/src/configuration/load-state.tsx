import type { JSX } from 'preact';
import type { Polled } from '../chart/use-polled.ts';
import { formatTime } from '../format/instant.ts';

const FORBIDDEN = 403;

/** Shows that a request is loading, was denied or has failed. Shows nothing after a success. */
export function LoadState({
  polled,
  what,
}: {
  readonly polled: Polled<unknown>;
  readonly what: string;
}): JSX.Element | null {
  const { problem, value, atMs } = polled;
  if (problem === undefined) return value === undefined ? <p class="muted">Loading {what} …</p> : null;
  if (problem.status === FORBIDDEN) {
    return (
      <p class="note note-warn" role="status">
        <b>You may not read {what}.</b> Sign in with a token whose role has the right <code>configure</code>.
      </p>
    );
  }
  return (
    <p class="note note-error" role="status">
      <b>Cannot load {what}:</b> {problem.detail}.
      {value !== undefined && ` Showing the state of ${formatTime(atMs / 1_000)}.`}
    </p>
  );
}

/** Returns the last response, unless the viewer has since lost the right to it. */
export function permittedValue<T>({ value, problem }: Polled<T>): T | undefined {
  return problem?.status === FORBIDDEN ? undefined : value;
}
