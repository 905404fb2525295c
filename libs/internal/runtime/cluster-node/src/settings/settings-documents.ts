/**
 * The configuration documents that are in force on this broker, for the families that affect stored data.
 *
 * 1. While the control log has no settings of this cluster, the broker's own copy of the configuration
 *    applies.
 * 2. Otherwise the committed documents apply, from the moment that the broker applies their entry.
 * 3. A starting broker may lack the latest entries, so it uses the later of the committed version and its own
 *    version of each document, until {@link SettingsDocuments.endStartup}.
 *
 * Tested by settings-committer.spec.ts.
 */
import type { ControlState, SettingsDocument, SettingsSnapshot } from '@ringwatch/cluster';
import {
  compareVersions,
  hashOf,
  type ConfigDocument,
  type ConfigReader,
  type FamilyValue,
} from '@ringwatch/config-store';
import { familyOfId, idOf } from '@ringwatch/config-store/internal';

/** A family comes after the families that it refers to. None has credentials: a document names their file. */
export const SETTINGS_FAMILIES = ['storage-clusters', 'buckets', 'brokers', 'routes'] as const;
type SettingsFamily = (typeof SETTINGS_FAMILIES)[number];

export type DocumentsById = ReadonlyMap<string, SettingsDocument>;

/** The part of the control group that holds the settings. */
export interface SettingsLog {
  readonly state: Pick<ControlState, 'clusterId' | 'settings'>;
  /** Calls `listener` after entries or a snapshot have been applied. */
  onChange(listener: () => void): unknown;
}

export class SettingsDocuments {
  #log: SettingsLog | undefined;
  #applied: SettingsSnapshot | undefined;
  #isStarting = true;
  #inForce: DocumentsById = new Map();
  readonly #listeners = new Set<() => void>();

  constructor(readonly reader: ConfigReader) {
    this.#refresh();
    reader.onChange(({ family }) => {
      if (isSettingsFamily(family)) this.#refresh();
    });
  }

  /** Starts applying the settings in the control log. */
  follow(log: SettingsLog): void {
    this.#log = log;
    log.onChange(() => {
      if (this.#committed !== this.#applied) this.#refresh();
    });
    this.#refresh();
  }

  /** Stops preferring this broker's own later versions (invariant 3). */
  endStartup(): void {
    if (!this.#isStarting) return;
    this.#isStarting = false;
    this.#refresh();
  }

  /** The control log position of the settings in force. Undefined while the broker's own copy applies. */
  get position(): number | undefined {
    return this.#applied?.revision;
  }

  /** The ids of the documents of which a live source has a later content than the committed one. */
  get uncommitted(): readonly string[] {
    if (this.#applied === undefined) return [];
    const committed = byId(this.#applied.documents);
    return settingsOf(this.reader.documents.filter((one) => this.#isConfirmed(one)))
      .filter((own) => isLater(own, committed.get(own.id)) && own.text !== committed.get(own.id)?.text)
      .map(({ id }) => id);
  }

  /** Returns the committed version of a document. Undefined if it is unknown or the own copy applies. */
  committedVersionOf(family: SettingsFamily, key: string): SettingsDocument['version'] | undefined {
    return this.#applied && this.#inForce.get(idOf({ family, key }))?.version;
  }

  get<F extends SettingsFamily>(family: F, key: string): FamilyValue<F> | undefined {
    const text = this.#inForce.get(idOf({ family, key }))?.text;
    return text === undefined ? undefined : (JSON.parse(text) as FamilyValue<F>);
  }

  /** Returns the documents of a family that are not deleted, sorted by key. */
  list<F extends SettingsFamily>(family: F): { readonly key: string; readonly value: FamilyValue<F> }[] {
    const ids = [...this.#inForce.keys()].filter((id) => familyOfId(id) === family).sort();
    return ids.flatMap((id) => {
      const value = this.get(family, keyOfId(id));
      return value === undefined ? [] : [{ key: keyOfId(id), value }];
    });
  }

  /** The documents of all families that this broker runs, for its version reports. */
  get running(): readonly ConfigDocument[] {
    const { documents } = this.reader;
    if (this.#applied === undefined) return documents;
    const inForce = Array.from(this.#inForce.values(), ({ id, version, text }): ConfigDocument => {
      const hash = text === undefined ? '' : hashOf(text);
      return { family: familyOfId(id), key: keyOfId(id), version, text, hash, atMs: 0 };
    });
    return [...documents.filter(({ family }) => !isSettingsFamily(family)), ...inForce];
  }

  /** Calls `listener` after each change of the content in force, until the returned function is called. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #isConfirmed({ family, key }: ConfigDocument): boolean {
    return isSettingsFamily(family) && this.reader.get(family, key).source !== 'snapshot';
  }

  get #committed(): SettingsSnapshot | undefined {
    const { clusterId, settings } = this.#log?.state ?? {};
    return settings?.isComplete === true && settings.clusterId === clusterId ? settings : undefined;
  }

  #refresh(): void {
    const before = this.#inForce;
    this.#applied = this.#committed;
    const next = byId(this.#applied?.documents ?? []);
    if (this.#applied === undefined || this.#isStarting)
      for (const own of settingsOf(this.reader.documents))
        if (isLater(own, next.get(own.id))) next.set(own.id, own);
    this.#inForce = next;
    const ids = [...before.keys(), ...next.keys()];
    if (ids.every((id) => before.get(id)?.text === next.get(id)?.text)) return;
    for (const listener of this.#listeners) listener();
  }
}

/** Selects the documents of {@link SETTINGS_FAMILIES}, without their authors and times. */
export function settingsOf(documents: readonly ConfigDocument[]): SettingsDocument[] {
  return documents
    .filter(({ family }) => isSettingsFamily(family))
    .map((document) => ({ id: idOf(document), version: document.version, text: document.text }));
}

export function byId(documents: readonly SettingsDocument[]): Map<string, SettingsDocument> {
  return new Map(documents.map((document) => [document.id, document]));
}

export function isLater(document: SettingsDocument, known: SettingsDocument | undefined): boolean {
  return known === undefined || compareVersions(document.version, known.version) > 0;
}

export function isSettingsFamily(family: string): family is SettingsFamily {
  return SETTINGS_FAMILIES.some((one) => one === family);
}

export function keyOfId(id: string): string {
  return id.slice(id.indexOf('/') + 1);
}
