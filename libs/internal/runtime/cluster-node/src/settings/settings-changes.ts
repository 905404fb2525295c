/**
 * Decides which documents the control leader commits. The functions are pure.
 *
 * 1. Only a tombstone deletes a document. An absent or unreadable document stays as committed, and so does
 *    a document of a held family that has no tombstone.
 * 2. A listing of the source of truth that began after the table was read is current by construction, so it
 *    replaces any version. A restored or rebuilt Consul takes effect in this way.
 * 3. Without such a listing, only later versions from the Redis copy are committed. The leader's snapshot
 *    file and its memory of Consul may predate a rebuild, whose versions start again at 1-1.
 * 4. The first change is complete and not empty, because it ends every broker's use of its own copy.
 *
 * Tested by settings-committer.spec.ts.
 */
import {
  SETTINGS_ENTRY_BYTES_MAX,
  settingsBytesOf,
  type SettingsChange,
  type SettingsDocument,
} from '@ringwatch/cluster';
import { compareVersions } from '@ringwatch/config-store';
import { familyOfId } from '@ringwatch/config-store/internal';
import { byId, isLater, SETTINGS_FAMILIES, type DocumentsById } from './settings-documents.ts';

/** The leader's knowledge of the configuration. */
export interface SettingsSources {
  /** The leader's own copy. */
  readonly own: readonly SettingsDocument[];
  /** The part of `own` that the Redis copy has confirmed. */
  readonly copied: readonly SettingsDocument[];
  /** A fresh listing of the source of truth, if it responded. */
  readonly listed: readonly SettingsDocument[] | undefined;
  /** The families whose listing lacks too many documents. */
  readonly held: readonly string[];
  /** The ids of the documents that are unreadable in `listed`. */
  readonly unreadable: readonly string[];
}

export type PendingChange = Pick<SettingsChange, 'set' | 'purge' | 'hasMore'>;

/** Returns the entries that bring `committed` up to date, in order. */
export function changesOf(
  committed: DocumentsById,
  isFirst: boolean,
  from: SettingsSources,
): PendingChange[] {
  const { own, copied, listed, held, unreadable } = from;
  const current = listed ?? copied.filter((one) => isLater(one, committed.get(one.id)));
  const trusted = current.filter(({ id, text }) => text === undefined || !held.includes(familyOfId(id)));
  if (isFirst) {
    const wanted = byId([...own, ...trusted]);
    const isKnown = (listed ?? copied).length > 0 && unreadable.every((id) => wanted.has(id));
    if (!isKnown || held.length > 0) return [];
    const set = [...wanted.values()].filter((one) => differs(one, committed.get(one.id)));
    return split(set, []);
  }
  const set = trusted.filter((one) => differs(one, committed.get(one.id)));
  if (set.length === 0) return [];
  const present = byId([...own, ...current]);
  const purged = [...committed.values()].filter(({ id, text }) => text === undefined && !present.has(id));
  return split(set, listed === undefined ? [] : purged.map(({ id }) => id));
}

export function differs(document: SettingsDocument, known: SettingsDocument | undefined): boolean {
  if (known === undefined) return true;
  return document.text !== known.text || compareVersions(document.version, known.version) !== 0;
}

/** Splits a change at the entry size limit. No entry leaves a route without its storage cluster. */
function split(documents: readonly SettingsDocument[], purge: readonly string[]): PendingChange[] {
  const rank = ({ id, text }: SettingsDocument): number => {
    const order = SETTINGS_FAMILIES.findIndex((family) => family === familyOfId(id));
    return text === undefined ? 2 * SETTINGS_FAMILIES.length - order : order;
  };
  const full: PendingChange[] = [];
  let set: SettingsDocument[] = [];
  let bytes = 0;
  for (const document of documents.toSorted((a, b) => rank(a) - rank(b))) {
    const size = settingsBytesOf(document);
    if (set.length > 0 && bytes + size > SETTINGS_ENTRY_BYTES_MAX) {
      full.push({ set, hasMore: true });
      [set, bytes] = [[], 0];
    }
    set.push(document);
    bytes += size;
  }
  return [...full, { set, ...(purge.length > 0 && { purge }) }];
}
