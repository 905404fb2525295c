/**
 * A set of proposed changes, checked together against the stored documents. Plan and apply share it, so an
 * apply refuses exactly the errors that a plan reports. It collects every error and writes nothing.
 *
 * Tested by plan.suite.ts.
 */
import { Fault, TimeSlices, toFault, type Clock } from '@ringwatch/kernel';
import { checkDashboardBytes } from '../dashboards/dashboard-quota.ts';
import { idOf } from '../document.ts';
import { formatIssuePath, type SchemaIssue } from '../family-schema.ts';
import type { Namespace } from '../namespace.ts';
import type { SourceOfTruth } from '../source-of-truth.ts';
import { abbreviateList } from '../source-status.ts';
import { NO_VERSION, type ConfigVersion } from '../version.ts';
import { ABSENT, exists, isDeletable, type Change, type Read } from '../write/change.ts';
import { checkCount, countStored, createdBy } from '../write/guards.ts';
import { referencesOf, storageInUse, targetMissing, targetOf, type Reference } from '../write/references.ts';
import { addRevocations } from '../write/revocations.ts';
import { checkChange, type WriteChecks } from '../write/write-checks.ts';

const ISSUES_PER_DOCUMENT_MAX = 20;

/** The key of an error that concerns a whole family. */
export const WHOLE_FAMILY = '*';

export interface PlanError {
  readonly family: string;
  readonly key: string;
  /** The path of the invalid field, such as `addresses.0`. */
  readonly field?: string;
  readonly detail: string;
  /** The fault reason, as for a single write. */
  readonly reason: string;
}

interface Named {
  readonly family: string;
  readonly key: string;
}

/** The version against which a change is planned. Unlike a conditional PUT, it can name an unreadable one. */
export function plannedVersion({ document, epoch, cas }: Read): ConfigVersion {
  if (epoch !== undefined) return { epoch, index: cas };
  return document?.text === undefined ? NO_VERSION : document.version;
}

export class Draft {
  readonly errors: PlanError[] = [];
  readonly warnings: string[] = [];
  unchanged = 0;
  readonly #changes: Change[] = [];
  /** The ids of all proposed documents, valid or not, and whether each is to exist. */
  readonly #proposed = new Map<string, boolean>();
  readonly #stored = new Map<string, ReadonlyMap<string, Read>>();
  /** Lets the process serve other requests between the documents of a large plan. */
  readonly #slices: TimeSlices;

  constructor(
    private readonly authority: SourceOfTruth,
    private readonly clock: Clock,
  ) {
    this.#slices = new TimeSlices(clock, () => true);
  }

  get namespace(): Namespace {
    return this.authority.namespace;
  }

  /** The changes in the order of writing. No route precedes its storage or outlives it. */
  get changes(): readonly Change[] {
    const { families } = this.namespace;
    const rank = ({ family, text }: Change): number => {
      const isStorage = family === 'storage-clusters' || family === 'query-storages';
      const level = isStorage ? 0 : family === 'buckets' ? 1 : 2;
      // Deletions follow the writes, in the opposite order of levels.
      const phase = text === undefined ? 5 - level : level;
      return phase * families.length + families.indexOf(family);
    };
    return this.#changes.toSorted((a, b) => rank(a) - rank(b) || (a.key < b.key ? -1 : 1));
  }

  /** The stored and the lost keys of a family. Each family is listed once. */
  async stored(family: string): Promise<ReadonlyMap<string, Read>> {
    const stored = this.#stored.get(family) ?? (await this.authority.readFamily(family));
    this.#stored.set(family, stored);
    return stored;
  }

  has(named: Named): boolean {
    return this.#proposed.has(`${named.family}/${named.key}`);
  }

  /** Proposes a value, or a deletion if it is undefined. Returns the stored state if the name is valid. */
  async propose(named: Named, value: unknown): Promise<Read | undefined> {
    await this.#slices.pause();
    const family = this.attempt(named, () => this.#checkName(named));
    if (family === undefined) return undefined;
    const { key } = named;
    this.#proposed.set(idOf({ family, key }), value !== undefined);
    const read = (await this.stored(family)).get(key) ?? ABSENT;
    const given = value === undefined ? undefined : this.#textOf(family, key, value);
    if (value !== undefined && given === undefined) return read;
    const text = await addRevocations(this.authority, { family, key, text: given, read }, this.clock.nowMs());
    if (text !== given)
      this.warnings.push(`${idOf({ family, key })} keeps revocations that the new value lacks`);
    const isUnchanged = text === undefined ? !isDeletable(read) : read.document?.text === text;
    if (isUnchanged) this.unchanged += 1;
    else this.#changes.push({ family, key, text, read });
    return read;
  }

  /** Runs the checks that need the complete set. */
  async check(checks: WriteChecks, allowBroken: boolean): Promise<void> {
    for (const change of this.#changes) {
      await this.#slices.pause();
      this.attempt(change, () => checkChange(this.namespace, change, checks, allowBroken));
    }
    for (const reference of referencesOf(this.namespace)) await this.#checkReferences(reference);
    for (const [family, stored] of this.#stored) {
      const changes = this.#changes.filter((change) => change.family === family);
      const created = createdBy(changes);
      const whole = { family, key: WHOLE_FAMILY };
      if (created > 0)
        this.attempt(whole, () => checkCount(this.namespace, family, countStored(stored) + created));
      if (this.namespace.kindOf(family) !== 'dashboards') continue;
      let storedBytes = 0;
      for (const { document } of stored.values()) storedBytes += Buffer.byteLength(document?.text ?? '');
      // Deletions are written last, so they free no capacity for the other changes.
      const writes = changes.filter(({ text }) => text !== undefined);
      this.attempt(whole, () => checkDashboardBytes(storedBytes, writes));
    }
  }

  /** Returns the result of `check`, or records its fault as an error of `named`. */
  attempt<T>(named: Named, check: () => T): T | undefined {
    try {
      return check();
    } catch (error) {
      this.refuse(named, error);
      return undefined;
    }
  }

  refuse({ family, key }: Named, error: unknown, field?: string): void {
    if (!(error instanceof Fault)) throw error;
    const { detail, reason } = error;
    this.errors.push({ family, key, ...(field !== undefined && { field }), detail, reason });
  }

  #checkName(named: Named): string {
    const family = this.namespace.checkFamily(named.family);
    this.namespace.checkKey(family, named.key);
    if (!this.has(named)) return family;
    const detail = 'the request names this document more than once';
    throw new Fault('invalid_argument', detail, { reason: 'document_repeated' });
  }

  #textOf(family: string, key: string, value: unknown): string | undefined {
    const definition = this.namespace.definitionOf(family);
    let normalized: unknown;
    try {
      normalized = definition.normalize(key, value);
      return this.namespace.checkValue(family, normalized);
    } catch (error) {
      const { reason } = toFault(error);
      const violatesSchema = reason === 'document_invalid' && normalized !== undefined;
      const issues = violatesSchema ? describeIssues(definition.findIssues(normalized)) : [];
      for (const issue of issues) this.errors.push({ family, key, ...issue, reason });
      if (issues.length === 0) this.refuse({ family, key }, error);
      return undefined;
    }
  }

  async #checkReferences(reference: Reference): Promise<void> {
    const { family, target, field, effect } = reference;
    for (const change of this.#changes.filter((one) => one.family === family)) {
      const key = targetOf(reference, change.text);
      if (key === undefined) continue;
      const stored = (await this.stored(target)).get(key) ?? ABSENT;
      if (!(this.#proposed.get(idOf({ family: target, key })) ?? exists(stored)))
        this.refuse(change, targetMissing(reference, key), field);
    }
    const deletions = this.#changes.filter((one) => one.family === target && one.text === undefined);
    if (deletions.length === 0) return;
    const users = await this.#unchangedRoutesByTarget(reference);
    for (const deletion of deletions) {
      const routes = users.get(deletion.key);
      if (routes === undefined) continue;
      if (effect === undefined) this.refuse(deletion, storageInUse(deletion.key, routes));
      else
        this.warnings.push(
          `${idOf(deletion)} is deleted but still used by ${family} ${abbreviateList(routes)}; ` +
            `${effect} until it exists again`,
        );
    }
  }

  async #unchangedRoutesByTarget(reference: Reference): Promise<ReadonlyMap<string, readonly string[]>> {
    const { family } = reference;
    const changed = new Set(this.#changes.map(idOf));
    const users = new Map<string, string[]>();
    for (const [key, { document, lost }] of await this.stored(family)) {
      const target = targetOf(reference, (document ?? lost)?.text);
      if (target === undefined || changed.has(idOf({ family, key }))) continue;
      users.getOrInsert(target, []).push(key);
    }
    return users;
  }
}

/** Lists the fields that a schema rejects. Zod reports all unknown fields of an object as one issue. */
function describeIssues(issues: readonly SchemaIssue[]): readonly Pick<PlanError, 'field' | 'detail'>[] {
  const errors = issues.flatMap((issue) => {
    const field = formatIssuePath(issue);
    const { code, keys = [] } = issue as { readonly code?: unknown; readonly keys?: readonly string[] };
    if (code === 'unrecognized_keys')
      return keys.map((key) => ({ field: field === '' ? key : `${field}.${key}`, detail: 'unknown field' }));
    return { ...(field !== '' && { field }), detail: issue.message };
  });
  return errors.slice(0, ISSUES_PER_DOCUMENT_MAX);
}
