/** The previews of `ringwatch config refill` and `merge`. */
import type { RecoveryItem, Verdict } from '@ringwatch/config-store/internal';
import { asLines, idOf } from '@ringwatch/operator-client';
import { table } from '../cluster-view.ts';
import { isAvailable, type CollectedSource } from './saved-sources.ts';

/** An item after config-sync has validated it. `overwrite` replaces a stored document on request. */
export interface CheckedItem extends Omit<RecoveryItem, 'verdict'> {
  readonly verdict: Verdict | 'overwrite' | 'invalid';
  /** The reason for the verdict `invalid`. */
  readonly detail?: string;
}

const AGE_UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
] as const;

export function formatAge(ageMs: number | null | undefined): string {
  if (ageMs === null || ageMs === undefined) return 'unknown';
  const [unit, unitMs] = AGE_UNITS.find(([, size]) => ageMs >= 2 * size) ?? ['s', 1_000];
  return `${Math.round(Math.max(0, ageMs) / unitMs)} ${unit} ago`;
}

export function formatSources(sources: readonly CollectedSource[]): string {
  const rows = sources.filter(isAvailable).map(({ name, documents, ageMs }) => {
    const live = documents.filter(({ value }) => value !== undefined);
    return [name, String(live.length), formatAge(ageMs)];
  });
  const faults = sources.flatMap((source) =>
    isAvailable(source) ? [] : [`warning: cannot read ${source.name}: ${source.fault}`],
  );
  const remedy =
    faults.length === 0 ? [] : ['--gateway names gateways, and --from reads the data folder of a process.'];
  return table([['SOURCE', 'DOCUMENTS', 'LAST CONTACT'], ...rows]) + asLines([...faults, ...remedy]);
}

/** Omits the documents that need no decision: equal documents, and tombstones. */
export function formatItems(items: readonly CheckedItem[], nowMs: number): string {
  const shown = items.filter(({ verdict, value }) => verdict !== 'equal' && value !== undefined);
  if (shown.length === 0) return '';
  const rows = shown.map((item) => [
    idOf(item),
    formatAge(item.atMs === undefined ? undefined : nowMs - item.atMs),
    formatHolders(item.sources),
    describeAction(item),
  ]);
  return table([['DOCUMENT', 'WRITTEN', 'SOURCE', 'ACTION'], ...rows]);
}

function formatHolders([first = '', ...rest]: readonly string[]): string {
  return rest.length === 0 ? first : `${first} and ${rest.length} more`;
}

function describeAction({ verdict, family, detail }: CheckedItem): string {
  switch (verdict) {
    case 'restore':
      return 'create';
    case 'overwrite':
      return 'overwrite';
    case 'equal':
    case 'differs':
      return 'keep the stored document';
    case 'deleted':
      return 'skip: it was deleted';
    case 'denied':
      return 'skip: your token or the Consul policy denies its family';
    case 'stale':
      return 'skip: it was probably deleted; --include-stale creates it';
    case 'withheld':
      return `skip: needs --include ${family}`;
    case 'invalid':
      return `skip: ${detail}`;
  }
}
