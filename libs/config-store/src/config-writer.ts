/**
 * Validates documents and writes them, first to the source of truth and then to the fenced Redis copy.
 *
 * 1. The copy receives only documents that the source of truth has. If that is down, the write fails.
 * 2. A write of equal content is a no-op and wakes no reader.
 * 3. A failure to update the copy does not fail the write. The result gives the reason, and the relay repairs
 * the copy.
 * 4. A precondition is checked against the same read that the compare-and-set uses, so it cannot race.
 * 5. A route must name an existing storage cluster. Deleting that cluster later is not prevented; brokers
 * then report that its reports are waiting.
 * 6. An alerting rule gets fields of cluster version 7 only once the cluster is known to have that version.
 */
import { readAccess } from '@ringwatch/access';
import { checkNewDates, normalizeAccess } from '@ringwatch/access/internal';
import { Fault, toFault, type Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { SourceOfTruth, type Read } from './source-of-truth.ts';
import { hashOf } from './canonical-json.ts';
import type { ConfigDocument } from './document.ts';
import type { ConfigCopy } from './config-copy.ts';
import {
  checkFamily,
  checkKey,
  checkValue,
  COPIED_FAMILIES,
  extendedFieldsOf,
  MAIN_STORAGE_KEY,
  valueOf,
  type Family,
  type FamilyValue,
} from './families.ts';
import { compareVersions, formatVersion, NO_VERSION, type ConfigVersion } from './version.ts';

const RACES_MAX = 5;

/** The value of {@link WriteResult.copy} when the Redis copy has the document. */
export const COPY_APPLIED = 'applied';
/** The value when the copy has a later version, from a faster writer or a manual edit. */
export const COPY_LATER = 'the copy holds a later version';
const COPY_DRY_RUN = 'dry run: nothing was written';

export interface WriteOptions {
  /**
   * Write only if the document has this version. {@link NO_VERSION} means that it must not exist. Default:
   * write unconditionally.
   */
  readonly ifVersion?: ConfigVersion;
  /** The author to record in the document. */
  readonly by?: string | undefined;
  /** Runs every check and writes nothing. The result has the document's current version. */
  readonly dryRun?: boolean;
  /** Skips {@link AlertRuleChecks.check}, so that a broken rule can be restored or disabled. */
  readonly allowBroken?: boolean;
}

export interface WriteResult {
  readonly document: ConfigDocument;
  /** False if the document already had this content. */
  readonly changed: boolean;
  /** {@link COPY_APPLIED}, or the reason why the Redis copy does not have the document yet. */
  readonly copy: string;
}

/** The checks of a write to `alert-rules` that go beyond the schema. Readers never apply them. */
export interface AlertRuleChecks {
  /** @throws {Fault} for an invalid expression or template. */
  check(rule: FamilyValue<'alert-rules'>): void;
  /** Returns true if the cluster has version 7 or later. @throws {Fault} if its version is unknown. */
  isFinalised(): Promise<boolean>;
}

export interface ConfigWriterOptions {
  readonly authority: SourceOfTruth;
  /** The Redis copy, if there is one. */
  readonly copy?: ConfigCopy;
  readonly clock?: Clock;
  /** If absent, only the schema is checked, and the fields of cluster version 7 are refused. */
  readonly alertRules?: AlertRuleChecks | undefined;
}

/** The only write path for configuration. */
export class ConfigWriter {
  readonly #authority: SourceOfTruth;
  readonly #copy: ConfigCopy | undefined;
  readonly #clock: Clock;
  readonly #alertRules: AlertRuleChecks | undefined;

  constructor({ authority, copy, clock = systemClock, alertRules }: ConfigWriterOptions) {
    this.#alertRules = alertRules;
    this.#authority = authority;
    this.#copy = copy;
    this.#clock = clock;
  }

  /**
   * Writes a document. Use {@link putJson} for untyped input.
   * @throws {Fault} `invalid_argument` (value, key, `storage_cluster_missing`); `not_found` (family);
   * `failed_precondition` (`version_mismatch`, `old_cluster_version`); `aborted` (contention);
   * `unavailable` (source of truth down); `resource_exhausted` (family full).
   */
  put<F extends Family>(
    family: F,
    key: string,
    value: FamilyValue<F>,
    options: WriteOptions = {},
  ): Promise<WriteResult> {
    return this.putJson(family, key, value, options);
  }

  /** Like {@link put}, for a family and value that are not statically typed. */
  async putJson(
    family: string,
    key: string,
    value: unknown,
    options: WriteOptions = {},
  ): Promise<WriteResult> {
    const known = checkFamily(family);
    checkKey(known, key);
    const canonical = known === 'access' ? normalizeAccess(value) : value;
    return this.#write(known, key, checkValue(known, canonical), options);
  }

  /** Reports routed to an unknown cluster would wait forever. The main cluster needs no document. */
  async #checkCluster(cluster: string): Promise<void> {
    if (cluster === MAIN_STORAGE_KEY) return;
    const { document, unreadable } = await this.#authority.read('storage-clusters', cluster);
    if (document?.text !== undefined || unreadable !== undefined) return;
    const detail = `there is no storage cluster ${cluster}: write storage-clusters/${cluster} first`;
    throw new Fault('invalid_argument', detail, { reason: 'storage_cluster_missing' });
  }

  async #checkRule(rule: FamilyValue<'alert-rules'>, allowBroken: boolean): Promise<void> {
    if (!allowBroken) this.#alertRules?.check(rule);
    const fields = extendedFieldsOf(rule);
    if (fields.length === 0 || (await this.#alertRules?.isFinalised()) === true) return;
    const detail =
      `a rule with ${fields.join(', ')} requires cluster version 7, because older brokers cannot read it; ` +
      'upgrade every process and run "ringwatch finalise"';
    throw new Fault('failed_precondition', detail, { reason: 'old_cluster_version' });
  }

  /** Deletes a document. @throws {Fault} as {@link put}, and `not_found` if it does not exist. */
  async delete(family: string, key: string, options: WriteOptions = {}): Promise<WriteResult> {
    const known = checkFamily(family);
    checkKey(known, key);
    return this.#write(known, key, undefined, options);
  }

  /**
   * Writes a tombstone for a document that the source of truth lacks. Returns false if it exists by now.
   * @throws {Fault} as {@link put}.
   */
  async deleteMissing(family: Family, key: string): Promise<boolean> {
    const nothing = { document: undefined, cas: 0 };
    const stamp = { atMs: this.#clock.nowMs() };
    return (await this.#authority.write(family, key, undefined, stamp, nothing)) !== undefined;
  }

  async #write(
    family: Family,
    key: string,
    text: string | undefined,
    { ifVersion, by, dryRun = false, allowBroken = false }: WriteOptions,
  ): Promise<WriteResult> {
    for (let race = 0; race < RACES_MAX; race++) {
      const read = await this.#authority.read(family, key);
      const current = read.document?.text === undefined ? undefined : read.document;
      checkVersion(read, current, ifVersion);
      if (text === undefined && current === undefined && read.unreadable === undefined)
        throw missing(family, key);
      if (text !== undefined && current?.hash === hashOf(text)) {
        return {
          document: current,
          changed: false,
          copy: dryRun ? COPY_DRY_RUN : await this.#copied(current),
        };
      }
      if (family === 'routes' && text !== undefined)
        await this.#checkCluster(valueOf(family, text).storageCluster);
      if (family === 'alert-rules' && text !== undefined)
        await this.#checkRule(valueOf(family, text), allowBroken);
      if (family === 'access' && text !== undefined)
        checkNewDates(readAccess(text), current?.text === undefined ? undefined : readAccess(current.text));
      const stamp = { atMs: this.#clock.nowMs(), by };
      if (dryRun) {
        await this.#authority.checkCapacity(family, read);
        const [version, hash] = [current?.version ?? NO_VERSION, text === undefined ? '' : hashOf(text)];
        return {
          document: { family, key, version, text, hash, ...stamp },
          changed: true,
          copy: COPY_DRY_RUN,
        };
      }
      const document = await this.#authority.write(family, key, text, stamp, read);
      if (document !== undefined) return { document, changed: true, copy: await this.#copied(document) };
    }
    throw new Fault('aborted', `the write conflicted with other writers ${RACES_MAX} times; retry`, {
      reason: 'write_contended',
    });
  }

  async #copied(document: ConfigDocument): Promise<string> {
    if (this.#copy === undefined) return 'there is no fast copy';
    if (!COPIED_FAMILIES.includes(document.family)) return 'this family is not copied';
    try {
      return (await this.#copy.apply(document)) === 'stale' ? COPY_LATER : COPY_APPLIED;
    } catch (error) {
      return toFault(error).detail;
    }
  }
}

/** The fault for reading or deleting a document that does not exist. */
export function missing(family: Family, key: string): Fault {
  return new Fault('not_found', `no document ${family}/${key}`, { reason: 'document_missing' });
}

function checkVersion(
  { unreadable }: Read,
  current: ConfigDocument | undefined,
  expected: ConfigVersion | undefined,
): void {
  const version = current?.version ?? NO_VERSION;
  if (expected === undefined) return;
  if (unreadable === undefined && compareVersions(version, expected) === 0) return;
  if (unreadable !== undefined) {
    const detail = `${unreadable.detail}; write it without a condition`;
    throw new Fault('failed_precondition', detail, { reason: 'version_mismatch' });
  }
  const detail = `the document has version ${formatVersion(version)}, not ${formatVersion(expected)}`;
  throw new Fault('failed_precondition', detail, { reason: 'version_mismatch' });
}
