/**
 * Assigns document keys to the rules of files. A rule is identified by its group, type and name, so a
 * repeated import changes nothing, and a rule never overwrites its namesake in another group.
 */
import { isDeepStrictEqual } from 'node:util';
import { BUILT_IN_RULES, ruleOf, type RuleDocument } from '@ringwatch/alerting';
import type { FileRule } from './rule-file.ts';
import type { StoredRule } from './stored-rules.ts';

export interface PlannedRule {
  readonly source: FileRule;
  readonly key: string;
  readonly value: RuleDocument;
  readonly action: 'created' | 'updated' | 'unchanged';
}

export interface ImportPlan {
  readonly rules: readonly PlannedRule[];
  /** The keys of the stored rules that belong to an imported group, but are in none of the files. */
  readonly leftover: readonly string[];
}

/** Leaves room for a suffix within the 128 characters of a key. */
const STEM_CHARS_MAX = 120;

const isBuiltInKey = (key: string): boolean => BUILT_IN_RULES.some((rule) => rule.key === key);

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
  const stem =
    name
      .replaceAll(/[^\w.-]+/g, '_')
      .replace(/^[_.-]+/, '')
      .slice(0, STEM_CHARS_MAX) || 'rule';
  const isReserved = (key: string): boolean => document.record !== undefined && isBuiltInKey(key);
  let key = stem;
  for (let count = 2; taken.has(key) || isReserved(key); count++) key = `${stem}.${count}`;
  return key;
}

export function planImport(sources: readonly FileRule[], stored: readonly StoredRule[]): ImportPlan {
  const unmatched = new Map(
    stored
      .toSorted((a, b) => a.key.localeCompare(b.key, 'en', { numeric: true }))
      .map((one) => [one, ruleOf(one.key, one.value, { builtIn: BUILT_IN_RULES })]),
  );
  const isEqual = (source: FileRule, one: StoredRule): boolean =>
    isDeepStrictEqual(valueAt(one.key, source, one), one.value);
  const matches = new Map<FileRule, StoredRule>();
  // Equal rules are paired first, so that reordering or removing namesakes leaves the others unchanged.
  for (const fits of [isEqual, () => true]) {
    for (const source of sources.filter((one) => !matches.has(one))) {
      for (const [one, { name, group }] of unmatched) {
        if (name !== source.name || group !== source.group || !fits(source, one)) continue;
        if (one.value.record !== source.document.record) continue;
        matches.set(source, one);
        unmatched.delete(one);
        break;
      }
    }
  }
  const taken = new Set(stored.map(({ key }) => key));
  const rules = sources.map((source): PlannedRule => {
    const match = matches.get(source);
    const key = match?.key ?? freeKey(source, taken);
    taken.add(key);
    const action = match === undefined ? 'created' : isEqual(source, match) ? 'unchanged' : 'updated';
    return { source, key, value: valueAt(key, source, match), action };
  });
  const groups = new Set(sources.map(({ group }) => group));
  return {
    rules,
    leftover: [...unmatched.values()].filter(({ group }) => groups.has(group)).map(({ key }) => key),
  };
}
