/** Compares a desired set of documents with the stored ones. Tested by plan.suite.ts. */
import { Fault, type Clock } from '@ringwatch/kernel';
import type { Namespace } from '../namespace.ts';
import type { SourceOfTruth } from '../source-of-truth.ts';
import type { ConfigVersion } from '../version.ts';
import { exists, isDeletable, type Change } from '../write/change.ts';
import type { WriteChecks } from '../write/write-checks.ts';
import { Draft, plannedVersion, WHOLE_FAMILY, type PlanError } from './draft.ts';

const PRUNED_PERCENT_MAX = 30;

export interface PlanRequest {
  readonly documents: readonly { readonly family: string; readonly key: string; readonly value?: unknown }[];
  /** The families from which documents that are not in `documents` are deleted. */
  readonly prune?: readonly string[] | undefined;
  /** Allows pruning more than 30% of a family. */
  readonly force?: boolean | undefined;
  /** Skips the check of rule expressions and templates. */
  readonly allowBroken?: boolean | undefined;
}

export interface PlannedChange {
  readonly family: string;
  readonly key: string;
  readonly action: 'create' | 'update' | 'delete';
  /** The version that the change replaces; `NO_VERSION` for a create. */
  readonly version: ConfigVersion;
  /** The stored value. Absent for a create, and if the stored document is unreadable. */
  readonly before?: unknown;
  /** Absent for a deletion. */
  readonly value?: unknown;
}

export interface Plan {
  /** The changes in the order in which they are applied. Empty if there are errors. */
  readonly changes: readonly PlannedChange[];
  /** The number of documents that already have the desired value. */
  readonly unchanged: number;
  readonly warnings: readonly string[];
  readonly errors: readonly PlanError[];
}

/** @throws {Fault} `unavailable` if the source of truth cannot be read. */
export async function plan(
  authority: SourceOfTruth,
  checks: WriteChecks,
  { documents, prune = [], force = false, allowBroken = false }: PlanRequest,
  clock: Clock,
): Promise<Plan> {
  const draft = new Draft(authority, clock);
  // A document without a value is invalid, not a deletion.
  for (const document of documents) await draft.propose(document, document.value ?? null);
  for (const name of new Set(prune)) {
    const family = draft.attempt({ family: name, key: WHOLE_FAMILY }, () =>
      authority.namespace.checkFamily(name),
    );
    if (family !== undefined) await pruneFamily(draft, family, force);
  }
  await draft.check(checks, allowBroken);
  const { unchanged, warnings, errors } = draft;
  return { changes: errors.length > 0 ? [] : draft.changes.map(describe), unchanged, warnings, errors };
}

async function pruneFamily(draft: Draft, family: string, force: boolean): Promise<void> {
  const live = [...(await draft.stored(family))].filter(
    ([key, read]) => isDeletable(read) && isValidKey(draft.namespace, family, key),
  );
  const pruned = live.filter(([key]) => !draft.has({ family, key }));
  for (const [key] of pruned) await draft.propose({ family, key }, undefined);
  if (force || pruned.length * 100 <= live.length * PRUNED_PERCENT_MAX) return;
  const detail =
    `pruning would delete ${pruned.length} of the ${live.length} documents of ${family} ` +
    `(limit ${PRUNED_PERCENT_MAX}%); confirm with --force`;
  const fault = new Fault('failed_precondition', detail, { reason: 'prune_too_large' });
  draft.refuse({ family, key: WHOLE_FAMILY }, fault);
}

/** A key that was written directly to Consul may be invalid. It cannot get a tombstone. */
function isValidKey(namespace: Namespace, family: string, key: string): boolean {
  try {
    namespace.checkKey(family, key);
    return true;
  } catch {
    return false;
  }
}

function describe({ family, key, text, read }: Change): PlannedChange {
  const before = read.document?.text ?? (text === undefined ? read.lost?.text : undefined);
  return {
    family,
    key,
    action: text === undefined ? 'delete' : exists(read) ? 'update' : 'create',
    version: plannedVersion(read),
    ...(before !== undefined && { before: JSON.parse(before) as unknown }),
    ...(text !== undefined && { value: JSON.parse(text) as unknown }),
  };
}
