/**
 * The retentions that operators have applied to a partition's stored history (decision 0066).
 *
 * 1. Stores converge on the latest application, for the data that is dated up to its `untilMs`.
 * 2. No store shortens a retention below one that has been in force since the application. So a store that
 *    applies it late, or again, spares the history that was restored under a longer retention.
 * 3. An automatic application only lengthens, so it needs no preview.
 *
 * Tested by applied-retention.spec.ts, and with stores by libs/internal/storage/sealing/src/retention.
 */
import { compileGlob } from '@ringwatch/kernel';
import type { HostTable } from './host-table.ts';
import type { SharedCatalogue } from './shared-catalogue.ts';

/** The retention of the hosts that match a glob. The first matching rule applies, and the last is `*`. */
export interface RetentionRule {
  readonly hosts: string;
  readonly historyMs: number;
  /** The retention of raw reports in Redis. */
  readonly rawMs: number;
  /** The hosts get no packed history, so their queries end at `rawMs`. */
  readonly isRawOnly?: boolean;
}

export type RetentionRules = readonly RetentionRule[];
export type RetentionField = 'historyMs' | 'rawMs';

export interface RetentionRequest {
  /** Names the request in all partitions. An entry with a known id has no effect. */
  readonly id: string;
  readonly by: string;
  readonly rules: RetentionRules;
  /** The retention of hourly rollups, if it is shorter than the stored one. */
  readonly rollupMs?: number | undefined;
}

/** The body of the entry `retention`. `index` names the application, which must be the latest. */
export type RetentionEntry =
  | ({ readonly kind: 'apply' } & RetentionRequest)
  /** A longer retention has come into force. `index` is 0 if there is no application yet. */
  | ({ readonly kind: 'lengthen'; readonly index: number } & Pick<RetentionRequest, 'rules' | 'rollupMs'>)
  /** Other rules have come into force. */
  | { readonly kind: 'changed'; readonly index: number; readonly rules: RetentionRules }
  /** The shared stores with this fingerprint have applied it. */
  | { readonly kind: 'done'; readonly index: number; readonly stores: string };

export interface AppliedRetention extends RetentionRequest {
  readonly index: number;
  readonly timeMs: number;
  /** The time of the partition's newest data at `index`. */
  readonly untilMs: number;
  /** The shared folders at `index`. The preview has not shown a folder that is adopted later. */
  readonly folderIds: readonly string[];
  readonly laterRules: readonly RetentionRules[];
  readonly isAutomatic?: true;
  /** `timeMs` is that of the first completion. */
  readonly done?: { readonly stores: string; readonly timeMs: number };
}

/** A stored retention is raised to `minMs`, or lowered to `maxMs`. */
export interface RetentionBounds {
  readonly minMs: number;
  readonly maxMs: number;
}

interface RetainingState {
  readonly hosts: HostTable;
  readonly catalogue: SharedCatalogue;
  readonly timeMs: number;
  readonly appliedRetentions: readonly AppliedRetention[];
}

/** Earlier applications serve only the audit log, and the expired ranges of queries. */
const APPLICATIONS_MAX = 50;
/** With this many later rules, an application shortens nothing any more. */
export const LATER_RULES_MAX = 16;
/** Data from a clock that was further ahead must not extend an application to the data that follows it. */
const AHEAD_MS_MAX = 3_600_000;

const globs = new WeakMap<RetentionRule, (hostId: string) => boolean>();

/** Returns the partition's applied retentions after the entry. */
export function applyRetentionEntry(
  state: RetainingState,
  index: number,
  entry: RetentionEntry,
): readonly AppliedRetention[] {
  const all = state.appliedRetentions;
  const latest = all.at(-1);
  const { timeMs } = state;
  const add = ({ id, by, rules, rollupMs }: RetentionRequest, isAutomatic: boolean): AppliedRetention[] => {
    const folderIds = state.catalogue.folders.map((folder) => folder.id);
    const added = { id, by, rules, index, timeMs, untilMs: findNewestMs(state), folderIds, laterRules: [] };
    const optional = { ...(rollupMs !== undefined && { rollupMs }), ...(isAutomatic && { isAutomatic }) };
    return [...all.slice(1 - APPLICATIONS_MAX), { ...added, ...optional }];
  };
  if (entry.kind === 'apply') return all.some(({ id }) => id === entry.id) ? all : add(entry, false);
  if (entry.kind === 'lengthen') {
    if ((latest?.index ?? 0) !== entry.index) return all;
    const rollupMs = latest?.rollupMs && entry.rollupMs && Math.max(latest.rollupMs, entry.rollupMs);
    return add({ id: String(index), by: '', rules: entry.rules, rollupMs }, true);
  }
  if (latest?.index !== entry.index) return all;
  const change =
    entry.kind === 'done'
      ? { done: { stores: entry.stores, timeMs: latest.done?.timeMs ?? timeMs } }
      : { laterRules: [...latest.laterRules, entry.rules].slice(0, LATER_RULES_MAX) };
  return [...all.slice(0, -1), { ...latest, ...change }];
}

function findNewestMs({ hosts, timeMs }: RetainingState): number {
  let newestMs = timeMs;
  for (const { latestTimestamp, samples } of hosts.values())
    newestMs = Math.max(newestMs, latestTimestamp * 1_000, samples?.lastMs ?? 0);
  return Math.min(newestMs, timeMs + AHEAD_MS_MAX);
}

export function findRule(rules: RetentionRules, hostId: string): RetentionRule {
  const matching = rules.find((rule) => {
    const matches = globs.getOrInsertComputed(rule, () => compileGlob(rule.hosts));
    return matches(hostId);
  });
  return matching ?? (rules.at(-1) as RetentionRule);
}

/** Invariants 2 and 3. @param inForce the rules of this broker, which the log may not have yet. */
export function findBounds(
  { rules, laterRules, isAutomatic }: AppliedRetention,
  inForce: RetentionRules,
  hostId: string,
  field: RetentionField,
): RetentionBounds {
  const minMs = findRule(rules, hostId)[field];
  if (isAutomatic || laterRules.length === LATER_RULES_MAX) return { minMs, maxMs: Infinity };
  const laterMs = [inForce, ...laterRules].map((later) => findRule(later, hostId)[field]);
  return { minMs, maxMs: Math.max(minMs, ...laterMs) };
}

/** Returns the retention that replaces a stored one. Both are seconds. */
export function clampLifetime(seconds: number, { minMs, maxMs }: RetentionBounds): number {
  return Math.min(Math.max(seconds, Math.ceil(minMs / 1_000)), Math.ceil(maxMs / 1_000));
}
