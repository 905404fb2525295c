import { Fault } from '@ringwatch/kernel';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { toFormWords, type FieldTitles } from '../format/form-words.ts';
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
  if ((error as Error).name === 'TimeoutError') return 'The gateway did not respond in time.';
  return error instanceof Fault ? error.detail : (error as Error).message;
}

interface ErrorNoteProps {
  readonly error: unknown;
  /** The titles of the fields of the form that caused the error. */
  readonly titles?: FieldTitles | undefined;
}

export function ErrorNote({ error, titles }: ErrorNoteProps): JSX.Element | null {
  if (error === undefined) return null;
  return (
    <p class="note note-error query-note" role="alert">
      {titles ? toFormWords(messageOf(error), titles) : messageOf(error)}
    </p>
  );
}
