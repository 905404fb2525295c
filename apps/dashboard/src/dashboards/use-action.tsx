import { Fault } from '@ringwatch/kernel';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Problem } from '../live/rest.ts';

export interface Action {
  readonly isBusy: boolean;
  /** The error of the last run. */
  readonly error: unknown;
  /** Returns an event handler that runs `work` instead of the event's default. */
  handler(work: () => Promise<void> | void): (event: Event) => void;
}

/** The state of the requests that a form or a button sends. */
export function useAction(): Action {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>();
  const run = async (work: () => Promise<void> | void): Promise<void> => {
    setBusy(true);
    setError(undefined);
    try {
      await work();
    } catch (thrown) {
      setError(thrown);
    }
    setBusy(false);
  };
  const handler: Action['handler'] = (work) => (event) => {
    event.preventDefault();
    if (!isBusy) void run(work);
  };
  return { isBusy, error, handler };
}

export function messageOf(error: unknown): string {
  if (error instanceof Problem) return error.status === 0 ? `${error.title}.` : error.detail;
  return error instanceof Fault ? error.detail : (error as Error).message;
}

export function ErrorNote({ error }: { readonly error: unknown }): JSX.Element | null {
  if (error === undefined) return null;
  return (
    <p class="note note-error query-note" role="alert">
      {messageOf(error)}
    </p>
  );
}
