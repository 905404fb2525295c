/** The breaks that the project has decided to keep. */
import { readFileSync } from 'node:fs';
import type { Break } from './break.ts';

export type Surface = 'exports' | 'protobuf' | 'commands' | 'http' | 'metrics' | 'behaviour';

export interface AcceptedBreak {
  readonly surface: Surface;
  /** The common start of the items: a package, a route, a message or a call. */
  readonly scope?: string;
  /** An item covers its members and parameters too. */
  readonly items: readonly string[];
  /** Describes a change of behaviour for the manual. Its items are empty if no recorded call shows it. */
  readonly change?: string;
  readonly replacement: string;
}

/** The accepted breaks by release. */
export const ACCEPTED_BREAKS = JSON.parse(
  readFileSync(new URL('../accepted-breaks.json', import.meta.url), 'utf8'),
) as Readonly<Record<string, readonly AcceptedBreak[]>>;

/** The breaks that are not accepted, and the accepted items that no longer break. */
export function findUnexpected(
  breaks: readonly Break[],
  surface: Surface,
  accepted: readonly AcceptedBreak[] = [],
): Break[] {
  const items = accepted
    .filter((entry) => entry.surface === surface)
    .flatMap(({ scope, items }) => items.map((item) => (scope === undefined ? item : `${scope} ${item}`)));
  const covers = (item: string, found: Break): boolean =>
    found.item === item || found.item.startsWith(`${item}.`) || found.item.startsWith(`${item}(`);
  const stale = items.filter((item) => !breaks.some((found) => covers(item, found)));
  return [
    ...breaks.filter((found) => !items.some((item) => covers(item, found))),
    ...stale.map((item) => ({ item, problem: 'works again: remove it from accepted-breaks.json' })),
  ];
}
