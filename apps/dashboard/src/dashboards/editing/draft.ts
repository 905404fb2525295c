/** An unsaved edit is kept for the browser tab, so that a reload or a visit to Explore does not lose it. */
import type { Dashboard } from '@ringwatch/dashboards';
import { useState } from 'preact/hooks';

export interface Draft {
  /** The saved version that the edit started from. */
  readonly version: string;
  readonly value: Dashboard;
  readonly isChanged?: boolean;
}

const PREFIX = 'ringwatch.draft.';

export function readDraft(key: string): Draft | undefined {
  try {
    return (JSON.parse(sessionStorage.getItem(PREFIX + key) ?? 'null') as Draft | null) ?? undefined;
  } catch {
    return undefined;
  }
}

export function storeDraft(key: string, draft: Draft | undefined): void {
  try {
    if (draft === undefined) sessionStorage.removeItem(PREFIX + key);
    else sessionStorage.setItem(PREFIX + key, JSON.stringify(draft));
  } catch {
    // Without storage, the edit lasts as long as its view.
  }
}

export function useDraft(key: string): [Draft | undefined, (draft: Draft | undefined) => void] {
  const [draft, setDraft] = useState(() => readDraft(key));
  const change = (next: Draft | undefined): void => {
    storeDraft(key, next);
    setDraft(next);
  };
  return [draft, change];
}
