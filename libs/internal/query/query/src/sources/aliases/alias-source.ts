/** The source of the agent's series under node exporter's names. */
import { aliasSelectorsOf } from '../../model/alias-selector.ts';
import type { BatchStream, DerivedSource, SeriesRequest, SourceRead } from '../source.ts';
import { listAliases } from './alias-listing.ts';
import { PRECEDENCE_MS, selectAliases } from './select-aliases.ts';

export const ALIAS_SOURCE: DerivedSource = {
  reachOf: ({ hasAliases }, matchers) =>
    hasAliases && aliasSelectorsOf(matchers).length > 0 ? PRECEDENCE_MS : undefined,

  select: (read) => ({ streams: [selectAll(read)], remaining: [] }),

  async list(read, listing) {
    if (read.context.hasAliases && read.request.origin === undefined) await listAliases(read, listing);
    return [];
  },
};

async function* selectAll(read: SourceRead<SeriesRequest>): BatchStream {
  for (const selector of aliasSelectorsOf(read.request.matchers)) yield* selectAliases(read, selector);
}
