/** The sources of a query. A new storage tier adds an entry here. */
import { ALIAS_SOURCE } from '../sources/aliases/alias-source.ts';
import { PAST_SOURCE } from '../sources/past/past-source.ts';
import type { Source, Sources } from '../sources/source.ts';
import { SUMMARY_SOURCE } from '../sources/summaries/summary-source.ts';
import { UP_SOURCE } from '../sources/up/up-source.ts';
import { WINDOW_SOURCE } from '../sources/windows/window-source.ts';
import { placeAroundHead } from './around-head.ts';

/** A source is undefined if the query cannot use it. */
export function createSources(head?: Source, blocks?: Source, peerBlocks?: Source): Sources {
  const sealed = [blocks, peerBlocks].filter((source) => source !== undefined);
  const indexed = head === undefined ? sealed : placeAroundHead(sealed, head);
  return {
    stored: [PAST_SOURCE, SUMMARY_SOURCE, ...indexed, WINDOW_SOURCE],
    derived: [UP_SOURCE, ALIAS_SOURCE],
  };
}
