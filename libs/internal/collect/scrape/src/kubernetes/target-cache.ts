/**
 * Derives again only the objects that a change affects, because a full derivation of thousands of pods blocks
 * the scrapes. A watch replaces a changed object, so an identical object is an unchanged one.
 *
 * Tested by target-cache.spec.ts.
 */
import type { Labels } from '@ringwatch/metrics';
import { deriveTargets, selectObjects, type Derivation } from './derive-targets.ts';
import type { Kind, KubernetesObject, Lookup } from './objects.ts';
import { keyOfObject } from './resource-watch.ts';

/** Returns the watched objects of a kind, by {@link keyOfObject}. */
export type Collections = (kind: Kind) => ReadonlyMap<string, KubernetesObject> | undefined;

interface Derived {
  readonly targets: readonly Labels[];
  /** The lookups of the derivation. An object that was absent may appear, so it counts too. */
  readonly joined: { kind: Kind; key: string; object: KubernetesObject | undefined }[];
}

export class TargetCache {
  readonly #derived = new WeakMap<KubernetesObject, Derived>();

  constructor(
    private readonly derivation: Derivation,
    private readonly collections: Collections,
  ) {}

  /** The targets of an unaffected object keep their identity, which saves their relabelling too. */
  listTargets(): Labels[] {
    const { derivation, collections } = this;
    const lookup = ((kind, reference) => collections(kind)?.get(keyOfObject(reference))) as Lookup;
    const objects = [...(collections(derivation.role)?.values() ?? [])];
    return selectObjects(derivation, objects, lookup).flatMap((object) => this.#targetsOf(object));
  }

  #targetsOf(object: KubernetesObject): readonly Labels[] {
    const known = this.#derived.get(object);
    if (known !== undefined && this.#isCurrent(known)) return known.targets;
    const joined: Derived['joined'] = [];
    const lookup = ((kind, reference) => {
      const collection = this.collections(kind);
      if (collection === undefined) return undefined;
      const key = keyOfObject(reference);
      const found = collection.get(key);
      joined.push({ kind, key, object: found });
      return found;
    }) as Lookup;
    const targets = deriveTargets(this.derivation, object, lookup);
    this.#derived.set(object, { targets, joined });
    return targets;
  }

  #isCurrent({ joined }: Derived): boolean {
    return joined.every(({ kind, key, object }) => this.collections(kind)?.get(key) === object);
  }
}
