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
 * 6. A query route must name an existing query storage, and a storage that a route uses cannot be deleted.
 * 7. A write of the access rules keeps their revocations.
 * 8. A lost document can be deleted. A condition on it may name its version, or require its absence.
 */
import { Fault, toFault, type Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { Namespace } from './namespace.ts';
import { SourceOfTruth, type Read } from './source-of-truth.ts';
import type { ConfigDocument } from './document.ts';
import type { ConfigCopy } from './config-copy.ts';
import type { Family, FamilyValue } from './families.ts';
import { checkReason, HISTORY_VERSIONS_MAX, type HistoryVersion } from './history/history.ts';
import { apply, type ApplyRequest, type ApplyResult } from './plan/apply.ts';
import { plan, type Plan, type PlanRequest } from './plan/plan.ts';
import { compareVersions, formatVersion, NO_VERSION, type ConfigVersion } from './version.ts';
import { exists, isDeletable, isLostVersion, type Change } from './write/change.ts';
import { referencesOf, targetMissing, targetOf } from './write/references.ts';
import { addRevocations } from './write/revocations.ts';
import { contended, documentOf } from './write/transaction.ts';
import { checkChange, type AlertRuleChecks, type WriteChecks } from './write/write-checks.ts';

export type { AlertRuleChecks };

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
  /** The reason to record in the history, at most 1,000 characters. */
  readonly reason?: string | undefined;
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
  /** Why the history lacks this version. Absent if it was recorded. */
  readonly history?: string;
}

export interface ConfigWriterOptions {
  readonly authority: SourceOfTruth;
  /** The Redis copy, if there is one. */
  readonly copy?: ConfigCopy;
  readonly clock?: Clock;
  /** If absent, only the schema is checked. */
  readonly alertRules?: AlertRuleChecks | undefined;
  /** Throws a `Fault` for an invalid dashboard. If absent, only its title, tags and size are checked. */
  readonly checkDashboard?: ((value: unknown) => unknown) | undefined;
}

/** The only write path for configuration. */
export class ConfigWriter {
  readonly #authority: SourceOfTruth;
  readonly #namespace: Namespace;
  readonly #copy: ConfigCopy | undefined;
  readonly #clock: Clock;
  readonly #checks: WriteChecks;

  constructor({ authority, copy, clock = systemClock, alertRules, checkDashboard }: ConfigWriterOptions) {
    this.#checks = { alertRules, checkDashboard };
    this.#authority = authority;
    this.#namespace = authority.namespace;
    this.#copy = copy;
    this.#clock = clock;
  }

  /**
   * Writes a document. Use {@link putJson} for untyped input.
   * @throws {Fault} `invalid_argument` (value, key, a missing storage); `not_found` (family);
   * `failed_precondition` (`version_mismatch`); `aborted` (contention);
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
    this.#namespace.checkKey(family, key);
    const normalized = this.#namespace.definitionOf(family).normalize(key, value);
    return this.#write(family, key, this.#namespace.checkValue(family, normalized), options);
  }

  /** Deletes a document. @throws {Fault} as {@link put}, and `not_found` if it does not exist. */
  async delete(family: string, key: string, options: WriteOptions = {}): Promise<WriteResult> {
    this.#namespace.checkKey(family, key);
    return this.#write(family, key, undefined, options);
  }

  /**
   * Writes a tombstone for a document that the source of truth lacks. Returns false if it exists by now.
   * @throws {Fault} as {@link put}.
   */
  async deleteMissing(family: string, key: string): Promise<boolean> {
    const nothing = { document: undefined, cas: 0 };
    const stamp = { atMs: this.#clock.nowMs() };
    return (await this.#authority.write(family, key, undefined, stamp, nothing)) !== undefined;
  }

  /**
   * The last versions of a document, newest first.
   * @throws {Fault} `not_found` if it has none; `permission_denied` if Consul denies the history.
   */
  async history(family: string, key: string): Promise<readonly HistoryVersion[]> {
    this.#namespace.checkKey(family, key);
    const versions = await this.#authority.history(family, key);
    if (versions.length === 0) throw missing(family, key);
    return versions;
  }

  /**
   * Writes the content of an earlier version as a new version, with every check of {@link put}. A rollback to
   * a deletion deletes the document.
   * @throws {Fault} as {@link put}, and `not_found` (`version_unknown`) if the history lacks the version.
   */
  async rollback(
    family: string,
    key: string,
    version: ConfigVersion,
    options: WriteOptions = {},
  ): Promise<WriteResult> {
    // A rebuilt Consul may reuse the index of a lost version for the write that replaces it.
    const found = (await this.history(family, key)).findLast(
      (one) => compareVersions(one.version, version) === 0,
    );
    if (found === undefined) {
      const detail =
        `the history of ${family}/${key} has no version ${formatVersion(version)} ` +
        `(the last ${HISTORY_VERSIONS_MAX} are kept); choose a version from its history`;
      throw new Fault('not_found', detail, { reason: 'version_unknown' });
    }
    const reason = checkReason(options.reason) ?? `rollback to ${formatVersion(version)}`;
    if (found.deleted === true) return this.delete(family, key, { ...options, reason });
    return this.putJson(family, key, found.value, { ...options, reason });
  }

  /** Computes the changes that lead to the given documents, or all their errors. Writes nothing. */
  plan(request: PlanRequest): Promise<Plan> {
    return plan(this.#authority, this.#checks, request, this.#clock);
  }

  /**
   * Writes planned changes in batches, after validating all of them.
   * @throws {Fault} `failed_precondition` (`version_mismatch`); `invalid_argument` (`changes_invalid`); as
   * {@link put}. The detail states how many changes were written.
   */
  async apply(request: ApplyRequest): Promise<ApplyResult> {
    const stamp = { atMs: this.#clock.nowMs(), by: request.by, reason: checkReason(request.reason) };
    // The relay repairs the copy, so one failure ends the attempts instead of delaying every batch.
    let isCopying = true;
    const onCommit = async (documents: readonly ConfigDocument[]): Promise<void> => {
      const copied = documents.filter(({ family }) => isCopying && this.#namespace.isCopied(family));
      const results = await Promise.all(copied.map((document) => this.#copied(document)));
      isCopying &&= results.every((result) => result === COPY_APPLIED || result === COPY_LATER);
    };
    return apply(
      { authority: this.#authority, checks: this.#checks, clock: this.#clock, stamp, onCommit },
      request,
    );
  }

  async #write(
    family: string,
    key: string,
    given: string | undefined,
    { ifVersion, by, reason, dryRun = false, allowBroken = false }: WriteOptions,
  ): Promise<WriteResult> {
    const author = { by, reason: checkReason(reason) };
    for (let race = 0; race < RACES_MAX; race++) {
      const read = await this.#authority.read(family, key);
      const current = read.document?.text === undefined ? undefined : read.document;
      checkVersion(`${family}/${key}`, read, current, ifVersion);
      const text = await addRevocations(
        this.#authority,
        { family, key, text: given, read },
        this.#clock.nowMs(),
      );
      if (text === undefined && !isDeletable(read)) throw missing(family, key);
      if (current !== undefined && current.text === text) {
        return {
          document: current,
          changed: false,
          copy: dryRun ? COPY_DRY_RUN : await this.#copied(current),
        };
      }
      const change = { family, key, text, read };
      await this.#checkReferences(change);
      checkChange(this.#namespace, change, this.#checks, allowBroken);
      const stamp = { atMs: this.#clock.nowMs(), ...author };
      if (dryRun) {
        await this.#authority.check([change]);
        const document = documentOf(change, stamp, current?.version ?? NO_VERSION);
        return { document, changed: true, copy: COPY_DRY_RUN };
      }
      const { documents: [document] = [], ...history } =
        (await this.#authority.commit([change], stamp)) ?? {};
      if (document !== undefined)
        return { document, changed: true, copy: await this.#copied(document), ...history };
    }
    throw contended(RACES_MAX);
  }

  /** Data that is routed to an unknown cluster or bucket would wait forever. */
  async #checkReferences({ family, text }: Change): Promise<void> {
    // The transaction itself checks the reference of a query route.
    if (this.#namespace.kindOf(family) === 'query') return;
    for (const reference of referencesOf(this.#namespace).filter((one) => one.family === family)) {
      const key = targetOf(reference, text);
      if (key !== undefined && !exists(await this.#authority.read(reference.target, key)))
        throw targetMissing(reference, key);
    }
  }

  async #copied(document: ConfigDocument): Promise<string> {
    if (this.#copy === undefined) return 'there is no fast copy';
    if (!this.#namespace.isCopied(document.family)) return 'this family is not copied';
    try {
      return (await this.#copy.apply(document)) === 'stale' ? COPY_LATER : COPY_APPLIED;
    } catch (error) {
      return toFault(error).detail;
    }
  }
}

/** The fault for reading or deleting a document that does not exist. */
export function missing(family: string, key: string): Fault {
  return new Fault('not_found', `no document ${family}/${key}`, { reason: 'document_missing' });
}

function checkVersion(
  id: string,
  read: Read,
  current: ConfigDocument | undefined,
  expected: ConfigVersion | undefined,
): void {
  const version = current?.version ?? NO_VERSION;
  const { unreadable, lost } = read;
  if (expected === undefined || isLostVersion(read, expected)) return;
  if (unreadable === undefined && compareVersions(version, expected) === 0) return;
  if (unreadable !== undefined) {
    const detail = `${unreadable.detail}; write it without a condition`;
    throw new Fault('failed_precondition', detail, { reason: 'version_mismatch' });
  }
  const actual = formatVersion(lost?.version ?? version);
  const detail = `${id} has version ${actual}, not ${formatVersion(expected)}; read it again, and retry`;
  throw new Fault('failed_precondition', detail, { reason: 'version_mismatch' });
}
