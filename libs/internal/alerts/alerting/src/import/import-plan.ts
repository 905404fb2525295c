/** Assigns document keys to the rules of files, so that a repeated import changes nothing. */
import { isDeepStrictEqual } from 'node:util';
import { freeRuleKey } from '@ringwatch/kernel/text';
import { builtInRule } from '../built-in-rules.ts';
import type { RuleDocument } from '../rule-document.ts';
import { pairRules, type FileRule, type ImportScope, type StoredRule } from './pair-rules.ts';

export interface PlannedRule {
  readonly source: FileRule;
  readonly key: string;
  readonly value: RuleDocument;
  readonly action: 'created' | 'updated' | 'unchanged';
}

export interface ImportPlan {
  readonly rules: readonly PlannedRule[];
  /** The keys of the stored rules that their imported file no longer has. */
  readonly removed: readonly string[];
  /** The keys of the other rules in the imported groups that belong to no file, or to a vanished file. */
  readonly unowned: readonly string[];
}

const isBuiltInKey = (key: string): boolean => builtInRule(key) !== undefined;

function valueAt(key: string, { name, group, document }: FileRule, stored?: StoredRule): RuleDocument {
  return {
    ...document,
    ...(name !== key && document.record === undefined && { name }),
    // Without a group, the document would inherit that of the built-in rule.
    ...(isBuiltInKey(key) && { group }),
    ...(stored?.value.disabled === true && { disabled: true }),
  };
}

/** A recording rule never gets the key of a built-in rule, which it would replace. */
function freeKey({ name, document }: FileRule, taken: ReadonlySet<string>): string {
  const isReserved = (key: string): boolean => document.record !== undefined && isBuiltInKey(key);
  return freeRuleKey(name, (key) => taken.has(key) || isReserved(key));
}

/** @param sources each has the field `file`, unless the cluster is too old for it. */
export function planImport(
  sources: readonly FileRule[],
  stored: readonly StoredRule[],
  scope: ImportScope = {},
): ImportPlan {
  const { pairs, unpaired } = pairRules(sources, stored, scope);
  const taken = new Set(stored.map(({ key }) => key));
  const rules = sources.map((source): PlannedRule => {
    const match = pairs.get(source);
    const key = match?.key ?? freeKey(source, taken);
    taken.add(key);
    const value = valueAt(key, source, match);
    if (match === undefined) return { source, key, value, action: 'created' };
    return { source, key, value, action: isDeepStrictEqual(value, match.value) ? 'unchanged' : 'updated' };
  });
  const groups = new Set(sources.map(({ group }) => group));
  const removed = unpaired.filter(({ file }) => file !== undefined && scope.isImported?.(file) === true);
  const isOrphan = (file: string | undefined): boolean =>
    file === undefined || scope.isVanished?.(file) === true;
  const unowned = unpaired.filter(({ file, group }) => groups.has(group) && isOrphan(file));
  return { rules, removed: removed.map(({ key }) => key), unowned: unowned.map(({ key }) => key) };
}
