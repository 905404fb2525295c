/**
 * The committed configuration documents that affect stored data: a part of the control group's state. The
 * control leader decides what to commit, and this table only stores it.
 */
import { Fault } from '@ringwatch/kernel';

export interface SettingsDocument {
  /** `family/key`. */
  readonly id: string;
  /** The document's version in the source of truth. */
  readonly version: { readonly epoch: number; readonly index: number };
  /** Canonical JSON. Absent for a tombstone. */
  readonly text?: string | undefined;
}

export interface SettingsChange {
  /**
   * The proposer's cluster. The first change after a snapshot restore replaces the former cluster's table.
   */
  readonly clusterId: string;
  /** The revision from which the change was computed. */
  readonly base: number;
  readonly set: readonly SettingsDocument[];
  /** The ids of the tombstones to drop. */
  readonly purge?: readonly string[] | undefined;
  /** More entries of the same change follow. A table is not in force until its first change is complete. */
  readonly hasMore?: boolean | undefined;
}

export interface SettingsSnapshot {
  readonly clusterId: string;
  /** The log index of the latest change, or 0. */
  readonly revision: number;
  readonly isComplete: boolean;
  readonly documents: readonly SettingsDocument[];
}

/** The limit on the documents of one entry, as JSON. The largest valid document needs half of it. */
export const SETTINGS_ENTRY_BYTES_MAX = 256 * 1024;
/** The limit on all documents, as JSON. 1,000 routes need less than 1 MiB. */
export const SETTINGS_BYTES_MAX = 8 * 1024 * 1024;

const EMPTY: SettingsSnapshot = { clusterId: '', revision: 0, isComplete: false, documents: [] };

export class SettingsTable {
  #current: SettingsSnapshot;

  constructor(snapshot: SettingsSnapshot = EMPTY) {
    this.#current = snapshot;
  }

  /** A change replaces this value and never modifies it. */
  get current(): SettingsSnapshot {
    return this.#current;
  }

  /** @returns the refusal, if the table has changed since the proposer read it or a limit is exceeded. */
  apply(index: number, change: SettingsChange): Fault | undefined {
    const { clusterId, base, set, purge = [], hasMore = false } = change;
    if (base !== this.#current.revision) {
      const detail = `cannot commit the settings: they have changed since revision ${base}`;
      return new Fault('aborted', detail, { reason: 'stale_settings' });
    }
    const before = clusterId === this.#current.clusterId ? this.#current : EMPTY;
    const replaced = new Set([...purge, ...set.map(({ id }) => id)]);
    const documents = [...before.documents.filter(({ id }) => !replaced.has(id)), ...set];
    const refusal =
      checkBytes('one entry', set, SETTINGS_ENTRY_BYTES_MAX) ??
      checkBytes('all documents', documents, SETTINGS_BYTES_MAX);
    if (refusal !== undefined) return refusal;
    this.#current = { clusterId, revision: index, isComplete: before.isComplete || !hasMore, documents };
    return undefined;
  }
}

/** Returns the size of a document in an entry. */
export function settingsBytesOf(document: SettingsDocument): number {
  return Buffer.byteLength(JSON.stringify(document));
}

function checkBytes(what: string, documents: readonly SettingsDocument[], max: number): Fault | undefined {
  const bytes = documents.reduce((sum, document) => sum + settingsBytesOf(document), 0);
  if (bytes <= max) return undefined;
  const size = `${what} would have ${bytes} bytes (limit ${max})`;
  const detail = `cannot commit the settings: ${size}; delete unused routes or storage clusters`;
  return new Fault('resource_exhausted', detail, { reason: 'settings_too_large' });
}
