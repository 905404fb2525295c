/** The invariants of the simulation. The checker decodes Consul's entries itself, not with the product. */
import type { KvEntry } from '@ringwatch/consul-client';
import { canonicalJson } from '../canonical-json.ts';
import { idOf, type ConfigDocument } from '../document.ts';
import type { Family } from '../families.ts';
import { QUERY_FAMILIES } from '../families.ts';
import { HEAD_PREFIX, HISTORY_PREFIX, idOfKvKey } from '../layout.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { formatVersion, type ConfigVersion } from '../version.ts';

export const FAMILIES = ['feature-flags', 'query-storages', 'query-routes'] as const;

type Versioned = { readonly family: string; readonly key: string; readonly version: ConfigVersion };

interface Stored {
  readonly key: string;
  readonly index: number;
  readonly value?: { readonly storageID?: string };
  readonly revision?: number;
  readonly reason?: string;
  readonly count?: number;
}

/** The reason of an apply names the number of its documents, so that the checker can count them. */
export function applyReason(serial: number, documents: number): string {
  return `apply ${serial} of ${documents}`;
}

export class Checker {
  /** Each violation starts with the name of its invariant. */
  readonly violations = new Set<string>();
  readonly #applies = new Set<string>();

  /** Returns an observer that requires the versions of each document never to decrease. */
  monotonic(name: string): (document: Versioned) => void {
    const latest = new Map<string, ConfigVersion>();
    return ({ family, key, version }) => {
      const id = `${family}/${key}`;
      const known = latest.get(id) ?? version;
      if ((version.epoch - known.epoch || version.index - known.index) < 0) {
        const change = `from ${formatVersion(known)} to ${formatVersion(version)}`;
        this.violations.add(`version decreased: ${name} moved ${id} ${change}`);
      }
      latest.set(id, version);
    };
  }

  /** Checks the invariants that hold in every state of Consul. */
  checkConsul(entries: readonly KvEntry[]): void {
    const documents = FAMILIES.flatMap((family) => under(entries, RINGWATCH.kvKeyOf(family, '')));
    const records = under(entries, HISTORY_PREFIX);
    this.#checkHistory(documents, records);
    for (const { key, value } of documents) {
      if (value?.storageID === undefined) continue;
      const storageKey = RINGWATCH.kvKeyOf('query-storages', value.storageID);
      if (documents.find((document) => document.key === storageKey)?.value === undefined)
        this.violations.add(`dangling route: ${key} refers to ${storageKey}`);
    }
    for (const family of QUERY_FAMILIES) {
      const [count, head] = [
        under(entries, RINGWATCH.kvKeyOf(family, '')).length,
        under(entries, HEAD_PREFIX + family),
      ];
      if (count !== (head[0]?.count ?? 0))
        this.violations.add(
          `wrong count: ${family} has ${count} keys, and its head counts ${head[0]?.count}`,
        );
    }
    for (const { reason } of records) {
      if (reason?.startsWith('apply') !== true || this.#applies.has(reason)) continue;
      this.#applies.add(reason);
      const written = records.filter((record) => record.reason === reason).length;
      if (!reason.endsWith(` of ${written}`)) this.violations.add(`partial apply: ${written} in "${reason}"`);
    }
  }

  /** Requires an acknowledged version, or a later one, to be in Consul. */
  checkAcknowledged(entries: readonly KvEntry[], { family, key, version }: Versioned): void {
    const entry = entries.find((candidate) => candidate.key === RINGWATCH.kvKeyOf(family as Family, key));
    if ((entry?.modifyIndex ?? 0) < version.index)
      this.violations.add(`write lost: ${family}/${key} at ${formatVersion(version)}`);
  }

  /** Requires `held` to be exactly the documents of `families` in Consul. Tombstones are ignored. */
  checkConverged(
    name: string,
    held: readonly ConfigDocument[],
    families: readonly Family[],
    entries: readonly KvEntry[],
  ): void {
    const expected = new Map<string, string>();
    for (const { key, value, index } of families.flatMap((family) =>
      under(entries, RINGWATCH.kvKeyOf(family, '')),
    ))
      if (value !== undefined) expected.set(idOfKvKey(key), `${canonicalJson(value)} at ${index}`);
    const actual = new Map<string, string>();
    for (const { text, version, ...named } of held)
      if (text !== undefined) actual.set(idOf(named), `${text} at ${version.index}`);
    for (const id of new Set([...expected.keys(), ...actual.keys()])) {
      const [wanted, found] = [expected.get(id), actual.get(id)];
      if (wanted === undefined) this.violations.add(`deletion missed: ${name} has ${id} = ${found}`);
      else if (found !== wanted)
        this.violations.add(`not converged: ${name} has ${id} = ${found}, not ${wanted}`);
    }
  }

  #checkHistory(documents: readonly Stored[], records: readonly Stored[]): void {
    for (const { key, index, value } of documents) {
      const own = records.filter((record) => record.key.startsWith(`${HISTORY_PREFIX}${idOfKvKey(key)}/`));
      const [newest] = own.toSorted((a, b) => (b.revision ?? 0) - (a.revision ?? 0));
      if (newest?.index !== index || canonicalJson(newest.value ?? null) !== canonicalJson(value ?? null))
        this.violations.add(`history disagrees: ${key} at ${index} has the record ${JSON.stringify(newest)}`);
    }
  }
}

const decoded = new WeakMap<KvEntry, Stored>();

function under(entries: readonly KvEntry[], prefix: string): readonly Stored[] {
  return entries
    .filter(({ key }) => key.startsWith(prefix))
    .map((entry) => {
      const { key, modifyIndex: index, value } = entry;
      const stored = decoded.get(entry) ?? { key, index, ...(JSON.parse(value.toString()) as object) };
      decoded.set(entry, stored);
      return stored;
    });
}
