/** The facts about a fragment's selected series that its rows do not show, and that the coordinator needs. */
import type { Labels } from '@ringwatch/promql';
import { INSTANCE } from '../../model/host-labels.ts';
import { hasSameTarget, HOST_LABELS } from '../../model/selector-hosts.ts';
import { deflateWire, inflateWire } from './row-codec.ts';

interface Owner {
  readonly hostId: string;
  readonly imported?: Labels | undefined;
}

export interface Targets {
  /** The arguments of `SeriesOwners.record`. */
  readonly owners: readonly Owner[];
  /** One key for each target with a series that may also be stored under another host. */
  readonly splittable: readonly string[];
  /** As in `SeriesOwners`. */
  readonly truncatedHosts: readonly string[];
}

/** The query's limit of series bounds both lists. */
export class SelectedTargets {
  readonly truncatedHosts = new Set<string>();
  readonly #owners: Owner[] = [];
  readonly #splittable = new Set<string>();

  readonly addOwner = (hostId: string, imported?: Labels): void => {
    const last = this.#owners.at(-1);
    if (last?.hostId === hostId && isSameOrigin(last.imported, imported)) return;
    this.#owners.push({ hostId, imported: imported && targetOf(imported) });
  };

  readonly addSplittable = (labels: Labels): void => {
    this.#splittable.add(JSON.stringify([labels[INSTANCE], labels['host_name']]));
  };

  encode(): Uint8Array {
    if (this.#owners.length + this.#splittable.size + this.truncatedHosts.size === 0) return new Uint8Array();
    return deflateWire({
      owners: this.#owners,
      splittable: [...this.#splittable],
      truncatedHosts: [...this.truncatedHosts],
    } satisfies Targets);
  }
}

export function decodeTargets(bytes: Uint8Array): Targets {
  return bytes.length === 0
    ? { owners: [], splittable: [], truncatedHosts: [] }
    : (inflateWire(bytes) as Targets);
}

/** True if two brokers may each have a part of one series, which must be joined before any function. */
export function shareSeries(all: readonly Targets[]): boolean {
  const keys = all.flatMap(({ splittable }) => splittable);
  return new Set(keys).size < keys.length;
}

function isSameOrigin(a: Labels | undefined, b: Labels | undefined): boolean {
  return a === undefined || b === undefined ? a === b : hasSameTarget(a, b);
}

function targetOf(labels: Labels): Labels {
  return Object.fromEntries(Object.entries(labels).filter(([name]) => HOST_LABELS.includes(name)));
}
