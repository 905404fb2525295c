/** The sources of a query. A new storage tier adds an entry here. */
import { ALIAS_SOURCE } from '../sources/aliases/alias-source.ts';
import type { Source, Sources } from '../sources/source.ts';
import { SUMMARY_SOURCE } from '../sources/summaries/summary-source.ts';
import { UP_SOURCE } from '../sources/up/up-source.ts';
import { WINDOW_SOURCE } from '../sources/windows/window-source.ts';

/** @param head undefined if the query cannot use the head. */
export function createSources(head?: Source): Sources {
  return {
    stored: [SUMMARY_SOURCE, ...(head ? [head] : []), WINDOW_SOURCE],
    derived: [UP_SOURCE, ALIAS_SOURCE],
  };
}
