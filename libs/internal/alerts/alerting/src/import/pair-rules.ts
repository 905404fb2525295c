/** Finds the stored rule that each rule of a file replaces. Other files keep their rules. */
import { format, parse, selectorsOf } from '@ringwatch/promql';
import { BUILT_IN_RULES, builtInRule } from '../built-in-rules.ts';
import { ruleOf, type RuleDocument } from '../rule-document.ts';
import type { Rule } from '../rule.ts';

export interface FileRule {
  readonly file: string;
  readonly line: number;
  readonly name: string;
  readonly group: string;
  /** Without the field `name`, which depends on the key. */
  readonly document: RuleDocument;
}

export interface StoredRule {
  readonly key: string;
  readonly value: RuleDocument;
  readonly version: string;
}

/** Classifies the files that own stored rules. */
export interface ImportScope {
  /** Whether the import covers the file, even if the file no longer has any rule. */
  readonly isImported?: (file: string) => boolean;
  /** Whether the file is named by a path that no longer exists, such as an earlier temporary copy. */
  readonly isVanished?: (file: string) => boolean;
}

/** Two rules of one name and type are paired if their traits are equal. Undefined pairs nothing. */
type Traits = (rule: Rule) => readonly unknown[] | undefined;

interface Pass {
  readonly traits: Traits;
  /** The stored rule must have no file, instead of the same file. */
  readonly adopts?: true;
  /** The stored rule may belong to any file of this class. */
  readonly movesFrom?: keyof ImportScope;
}

const textOf = (texts: Rule['labels']): string => JSON.stringify(texts, Object.keys(texts).sort());
const labelsOf = ({ labels }: Rule): string => textOf(labels);
const whole: Traits = (rule) => [
  rule.group,
  labelsOf(rule),
  rule.expression,
  rule.forMs,
  textOf(rule.annotations),
];

/** The best evidence comes first, so that editing or removing a rule leaves its namesakes unchanged. */
const PASSES: readonly Pass[] = [
  { traits: whole },
  { traits: (rule) => [rule.group, labelsOf(rule), rule.expression] },
  { traits: (rule) => [rule.group, labelsOf(rule), selectorTextsOf(rule)] },
  { traits: (rule) => [rule.group, labelsOf(rule)] },
  { traits: (rule) => [rule.group, rule.expression] },
  // The group was renamed, or the rule has moved within its file.
  { traits: (rule) => (rule.file === undefined ? undefined : [labelsOf(rule), rule.expression]) },
  { traits: (rule) => (rule.file === undefined ? undefined : [labelsOf(rule)]) },
  { traits: (rule) => [rule.group] },
  { movesFrom: 'isImported', traits: (rule) => [rule.group, labelsOf(rule), rule.expression] },
  // The file may exist on another machine, so only a rule with the same series and labels is replaced.
  { movesFrom: 'isVanished', traits: whole },
  { movesFrom: 'isVanished', traits: (rule) => [rule.group, labelsOf(rule), selectorTextsOf(rule)] },
  // A rule without a file may be the namesake of another team, so it must at least read the same series.
  { adopts: true, traits: whole },
  { adopts: true, traits: (rule) => [rule.group, labelsOf(rule), selectorTextsOf(rule)] },
  { adopts: true, traits: (rule) => [rule.group, selectorTextsOf(rule)] },
  { adopts: true, traits: (rule) => (builtInRule(rule.key) === undefined ? undefined : [rule.group]) },
];

export function pairRules(
  sources: readonly FileRule[],
  stored: readonly StoredRule[],
  scope: ImportScope,
): { readonly pairs: ReadonlyMap<FileRule, StoredRule>; readonly unpaired: readonly Rule[] } {
  const { compare } = new Intl.Collator('en', { numeric: true });
  const byKey = stored.toSorted((a, b) => compare(a.key, b.key));
  const candidates = new Map(
    byKey.map((one) => [one, ruleOf(one.key, one.value, { builtIn: BUILT_IN_RULES })]),
  );
  const open = new Map(
    sources.map((source) => [source, ruleOf(source.name, source.document, { builtIn: [] })]),
  );
  const pairs = new Map<FileRule, StoredRule>();
  for (const { traits, adopts = false, movesFrom } of PASSES) {
    const idOf = (rule: Rule, file: string | undefined): string | undefined => {
      const own = traits(rule);
      return own && JSON.stringify([file, rule.name, rule.isRecording, own]);
    };
    const byId = Map.groupBy(candidates, ([, rule]) => {
      if (movesFrom === undefined) return idOf(rule, rule.file);
      const mayMove = rule.file !== undefined && scope[movesFrom]?.(rule.file) === true;
      return mayMove ? idOf(rule, undefined) : undefined;
    });
    // Rules without an id take no part in this pass.
    byId.delete(undefined);
    const needsSameFile = !adopts && movesFrom === undefined;
    for (const [source, rule] of open) {
      const [match] = byId.get(idOf(rule, needsSameFile ? rule.file : undefined))?.shift() ?? [];
      if (match === undefined) continue;
      pairs.set(source, match);
      open.delete(source);
      candidates.delete(match);
    }
    if (open.size === 0 || candidates.size === 0) break;
  }
  return { pairs, unpaired: [...candidates.values()] };
}

function selectorTextsOf({ expression, broken }: Rule): string[] {
  if (broken !== undefined) return [expression];
  return [...new Set(selectorsOf(parse(expression)).map((selector) => format(selector)))].sort();
}
