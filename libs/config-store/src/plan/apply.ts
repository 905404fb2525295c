/**
 * Applies planned changes. Every change is validated and compared with its planned version before the first
 * write. The batches are atomic, but the whole apply is not: a fault leaves the earlier batches written, and
 * their order keeps every reference valid.
 *
 * Tested by plan.suite.ts.
 */
import { Fault, toFault, type Clock } from '@ringwatch/kernel';
import { idOf, type ConfigDocument, type Stamp } from '../document.ts';
import type { SourceOfTruth } from '../source-of-truth.ts';
import { abbreviateList } from '../source-status.ts';
import { compareVersions, formatVersion, type ConfigVersion } from '../version.ts';
import { batchesOf, isLostVersion, type Change, type Read } from '../write/change.ts';
import { contended, type Commit } from '../write/transaction.ts';
import type { WriteChecks } from '../write/write-checks.ts';
import { Draft, plannedVersion, type PlanError } from './draft.ts';

const RACES_MAX = 5;
const CONCURRENT_BATCHES_MAX = 32;
const LISTED_ERRORS_MAX = 100;

export interface ApplyRequest {
  /** A change without `value` is a deletion. `version` is the planned one. */
  readonly changes: readonly {
    readonly family: string;
    readonly key: string;
    readonly version: ConfigVersion;
    readonly value?: unknown;
  }[];
  readonly by?: string | undefined;
  readonly reason?: string | undefined;
  /** Skips the check of rule expressions and templates. */
  readonly allowBroken?: boolean | undefined;
}

export interface ApplyResult {
  /** The written documents with their new versions, in the order of writing. */
  readonly applied: readonly Pick<ConfigDocument, 'family' | 'key' | 'version'>[];
  /** Why the history lacks some of these versions. Absent if all were recorded. */
  readonly history?: string;
}

export interface ApplyContext {
  readonly authority: SourceOfTruth;
  readonly checks: WriteChecks;
  readonly clock: Clock;
  readonly stamp: Stamp;
  /** Called after each batch. It must not reject. */
  readonly onCommit: (documents: readonly ConfigDocument[]) => Promise<void>;
}

/** @throws {Fault} `version_mismatch`, `changes_invalid`, or a fault of the source of truth. */
export async function apply(context: ApplyContext, request: ApplyRequest): Promise<ApplyResult> {
  const { authority, checks, stamp, onCommit } = context;
  const draft = new Draft(authority, context.clock);
  const stale: string[] = [];
  for (const change of request.changes) {
    const read = await draft.propose(change, change.value);
    if (read !== undefined) stale.push(...mismatchOf(change, read, change.version));
  }
  if (stale.length > 0) throw afterWriting(changedSincePlan(stale), 0);
  await draft.check(checks, request.allowBroken ?? false);
  if (draft.errors.length > 0) throw afterWriting(invalid(draft.errors), 0);
  const applied: ApplyResult['applied'][number][] = [];
  let history: string | undefined;
  for (const wave of wavesOf(batchesOf(draft.changes, stamp))) {
    const outcomes = await Promise.all(
      wave.map((batch) => commitBatch(authority, batch, stamp).catch(toFault)),
    );
    for (const commit of outcomes) {
      if (commit instanceof Fault) continue;
      applied.push(...commit.documents.map(({ family, key, version }) => ({ family, key, version })));
      history ??= commit.history;
      await onCommit(commit.documents);
    }
    const fault = outcomes.find((outcome) => outcome instanceof Fault);
    if (fault !== undefined) throw afterWriting(fault, applied.length);
  }
  return { applied, ...(history !== undefined && { history }) };
}

/**
 * Groups the batches that may be committed concurrently: writes of rules, or deletions of rules, which have
 * no references. They then share the store's sync and the listing of each watcher.
 */
function wavesOf(batches: Iterable<readonly Change[]>): (readonly Change[])[][] {
  const waves: (readonly Change[])[][] = [];
  for (const batch of batches) {
    const wave = waves.at(-1) ?? [];
    const isDeletion = batch[0]?.text === undefined;
    const isAlike = ({ family, text }: Change): boolean =>
      family === 'alert-rules' && (text === undefined) === isDeletion;
    if (wave.length < CONCURRENT_BATCHES_MAX && wave[0]?.every(isAlike) && batch.every(isAlike))
      wave.push(batch);
    else waves.push([batch]);
  }
  return waves;
}

async function commitBatch(
  authority: SourceOfTruth,
  planned: readonly Change[],
  stamp: Stamp,
): Promise<Commit> {
  const expected = planned.map((change) => ({ ...change, version: plannedVersion(change.read) }));
  let batch = expected as readonly (typeof expected)[number][];
  for (let race = 0; race < RACES_MAX; race++) {
    const commit = await authority.commit(batch, stamp);
    if (commit !== undefined) return commit;
    // A conflict need not be a change: the relay may have purged a tombstone.
    batch = await authority.readAll(expected);
    const stale = batch.flatMap((change) => mismatchOf(change, change.read, change.version));
    if (stale.length > 0) throw changedSincePlan(stale);
  }
  throw contended(RACES_MAX);
}

function mismatchOf(named: { family: string; key: string }, read: Read, planned: ConfigVersion): string[] {
  const version = plannedVersion(read);
  if (compareVersions(version, planned) === 0 || isLostVersion(read, planned)) return [];
  return [`${idOf(named)} (version ${formatVersion(version)}, not ${formatVersion(planned)})`];
}

function changedSincePlan(stale: readonly string[]): Fault {
  const detail = `changed since the plan: ${abbreviateList(stale)}; plan again`;
  return new Fault('failed_precondition', detail, { reason: 'version_mismatch' });
}

function invalid(errors: readonly PlanError[]): Fault {
  const lines = errors
    .slice(0, LISTED_ERRORS_MAX)
    .map((error) => [idOf(error), error.field, error.detail].filter(Boolean).join(': '));
  if (errors.length > 1) lines.unshift(`${errors.length} errors, which a plan lists in full`);
  return new Fault('invalid_argument', lines.join('; '), { reason: 'changes_invalid' });
}

/** Adds the progress to a fault, at the start, because a response truncates a long detail. */
function afterWriting(fault: Fault, written: number): Fault {
  const isCertain = fault.code !== 'unavailable' && fault.reason !== 'document_superseded';
  const progress =
    written === 0 && isCertain
      ? 'nothing was written'
      : `${isCertain ? '' : 'at least '}${written} changes were written`;
  const { code, detail, reason, retryAfterMs } = fault;
  const retry = retryAfterMs === undefined ? {} : { retryAfterMs };
  return new Fault(code, `${progress}: ${detail}`, { reason, cause: fault, ...retry });
}
