/**
 * Makes one family of the Redis copy equal to its mirror of the source of truth.
 *
 * 1. A document that only the copy has is an orphan, which is reported and never deleted. A document that is
 * unreadable in the source of truth keeps its last good content in the copy.
 * 2. A family that lacks too many documents is held: only its tombstones are copied.
 * 3. A tombstone is kept for 24 h. It is then purged from the source of truth once the copy has it, and after
 * that from the copy. Deleted documents therefore never reappear, and tombstones do not accumulate.
 * 4. A mismatch is an orphan, a manual edit, or the loss of a version that the copy is known to have had.
 *
 * Tested by config-relay.spec.ts and query-families.spec.ts.
 */
import { toFault } from '@ringwatch/kernel';
import { idOf, type ConfigDocument } from '../document.ts';
import { isExpired } from '../document-table.ts';
import { driftOf } from '../drift.ts';
import { PurgeGuard } from '../purge-guard.ts';
import { FamilyMirror } from '../read/family-mirror.ts';
import { shrinksTooMuch } from '../shrink-guard.ts';
import { compareVersions, isNoVersion, NO_VERSION, type ConfigVersion } from '../version.ts';
import type { RelayContext } from './relay-context.ts';

/** The number of writes that are pipelined to the copy. */
const PIPELINE_MAX = 200;
/** The number of tombstones that one comparison purges, so that purging does not delay changes. */
const PURGES_MAX = 100;

export class FamilySync {
  readonly mirror: FamilyMirror;
  isHeld = false;
  orphans: readonly string[] = [];
  /** Why the last read or write of this family in the copy failed. */
  fault: string | undefined;
  /** The version of each document that the copy is known to have had. */
  readonly #settled = new Map<string, ConfigVersion>();
  readonly #purgeGuard: PurgeGuard;

  constructor(
    readonly family: string,
    private readonly context: RelayContext,
  ) {
    this.mirror = new FamilyMirror(context.namespace, family);
    this.#purgeGuard = new PurgeGuard(context.clock);
  }

  /** Reads the family from the copy, or records why that failed. @throws {Fault} `unavailable`. */
  readCopy(): Promise<readonly ConfigDocument[] | undefined> {
    return this.#isolate(() => this.context.copy.read(this.family));
  }

  /** The documents of `copied` that are not deleted and that the source of truth lacks. */
  findOrphans(copied: readonly ConfigDocument[]): readonly ConfigDocument[] {
    const { documents, unreadable } = this.mirror;
    return copied.filter(
      ({ key, text }) => text !== undefined && !documents.has(key) && !unreadable.has(key),
    );
  }

  /** Repairs every difference between `copied` and the mirror. @throws {Fault} `unavailable`. */
  async compare(copied: readonly ConfigDocument[]): Promise<void> {
    const known = new Set(this.orphans);
    this.orphans = this.findOrphans(copied).map(idOf);
    for (const id of this.orphans) this.context.stats.recordMismatch(id, !known.has(id));
    this.isHeld = shrinksTooMuch(copied.filter(({ text }) => text !== undefined).length, this.orphans.length);
    this.fault = undefined;
    const stored = new Map(copied.map((one) => [one.key, one]));
    const differing: ConfigDocument[] = [];
    for (const document of this.mirror.documents.values()) {
      if (this.isHeld && document.text !== undefined) continue;
      const { version = NO_VERSION, text } = stored.get(document.key) ?? {};
      if (compareVersions(version, document.version) !== 0 || text !== document.text)
        differing.push(document);
      else this.#settled.set(document.key, version);
    }
    for (const key of this.#settled.keys()) if (!this.mirror.documents.has(key)) this.#settled.delete(key);
    await this.#isolate(async () => {
      await this.#write(differing, (document) => this.#recordDifference(stored.get(document.key), document));
      if (!this.isHeld) await this.#purgeTombstones(copied);
    });
  }

  /** Copies changed documents without reading the copy. @throws {Fault} `unavailable`. */
  async copyChanges(documents: readonly ConfigDocument[]): Promise<void> {
    await this.#isolate(() => this.#write(documents));
    const written = new Set(documents.map(idOf));
    this.orphans = this.orphans.filter((id) => !written.has(id));
  }

  async #write(
    documents: readonly ConfigDocument[],
    onWritten?: (one: ConfigDocument) => void,
  ): Promise<void> {
    const { copy, stats } = this.context;
    const write = async (document: ConfigDocument): Promise<void> => {
      if ((await copy.apply(document)) === 'applied') stats.repaired += 1;
      onWritten?.(document);
      this.#settled.set(document.key, document.version);
    };
    for (let at = 0; at < documents.length; at += PIPELINE_MAX)
      await Promise.all(documents.slice(at, at + PIPELINE_MAX).map(write));
  }

  /** Invariant 4. */
  #recordDifference(stored: ConfigDocument | undefined, truth: ConfigDocument): void {
    const { drift, stats, clock } = this.context;
    const what = driftOf(stored, truth);
    if (what !== undefined) drift.add(idOf(truth), what);
    const isLost =
      compareVersions(stored?.version ?? NO_VERSION, this.#settled.get(truth.key) ?? NO_VERSION) < 0;
    // Another relay may have purged an expired tombstone.
    if (what !== undefined || (isLost && !isExpired(truth, clock.nowMs()))) stats.recordMismatch(idOf(truth));
  }

  /** Invariant 3. */
  async #purgeTombstones(copied: readonly ConfigDocument[]): Promise<void> {
    const { copy, authority } = this.context;
    const expired = this.#purgeGuard.selectDue(copied).filter((one) => !isNoVersion(one.version));
    let purges = 0;
    for (const document of expired) {
      const known = this.mirror.documents.get(document.key);
      if (known === undefined) await copy.forget(document);
      else if (known.text !== undefined || compareVersions(known.version, document.version) !== 0) continue;
      else await authority.forget(known);
      if (++purges === PURGES_MAX) return;
    }
  }

  /** Records a fault that affects only this family, but rethrows `unavailable`, which affects all. */
  async #isolate<T>(call: () => Promise<T>): Promise<T | undefined> {
    try {
      return await call();
    } catch (error) {
      const { code, detail } = toFault(error);
      if (code === 'unavailable') throw error;
      this.fault = detail;
      return undefined;
    }
  }
}
