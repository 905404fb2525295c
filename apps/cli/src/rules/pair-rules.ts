/** Finds the stored rule that each rule of a file replaces. Files outside the import keep their rules. */
import { BUILT_IN_RULES, ruleOf, type Rule } from '@ringwatch/alerting';
import { format, parse, selectorsOf } from '@ringwatch/promql';
import type { FileRule } from './rule-file.ts';
import { builtInRule, type StoredRule } from './stored-rules.ts';

/** Two rules of one name and type are paired if their traits are equal. Undefined pairs nothing. */
type Traits = (rule: Rule) => readonly unknown[] | undefined;

interface Pass {
  readonly traits: Traits;
  /** The stored rule must have no file, instead of the same file. */
  readonly adopts?: true;
  /** The stored rule may belong to any file that the import covers. */
  readonly moves?: true;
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
  { moves: true, traits: (rule) => [rule.group, labelsOf(rule), rule.expression] },
  // A rule without a file may be the namesake of another team, so it must at least read the same series.
  { adopts: true, traits: whole },
  { adopts: true, traits: (rule) => [rule.group, labelsOf(rule), selectorTextsOf(rule)] },
  { adopts: true, traits: (rule) => [rule.group, selectorTextsOf(rule)] },
  { adopts: true, traits: (rule) => (builtInRule(rule.key) === undefined ? undefined : [rule.group]) },
];

export function pairRules(
  sources: readonly FileRule[],
  stored: readonly StoredRule[],
  isImported: (file: string) => boolean,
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
  for (const { traits, adopts = false, moves = false } of PASSES) {
    const idOf = (rule: Rule, file: string | undefined): string | undefined => {
      const own = traits(rule);
      const owner = moves && file !== undefined && isImported(file) ? true : file;
      return own && JSON.stringify([owner, rule.name, rule.isRecording, own]);
    };
    const byId = groupBy(candidates, (rule) => idOf(rule, rule.file));
    for (const [source, rule] of open) {
      const match = byId.get(idOf(rule, adopts ? undefined : rule.file))?.shift();
      if (match === undefined) continue;
      pairs.set(source, match);
      open.delete(source);
      candidates.delete(match);
    }
    if (open.size === 0 || candidates.size === 0) break;
  }
  return { pairs, unpaired: [...candidates.values()] };
}

function groupBy(
  candidates: ReadonlyMap<StoredRule, Rule>,
  idOf: (rule: Rule) => string | undefined,
): Map<string | undefined, StoredRule[]> {
  const groups = new Map<string | undefined, StoredRule[]>();
  for (const [stored, rule] of candidates) {
    const id = idOf(rule);
    if (id === undefined) continue;
    const members = groups.get(id) ?? [];
    members.push(stored);
    groups.set(id, members);
  }
  return groups;
}

function selectorTextsOf({ expression, broken }: Rule): string[] {
  if (broken !== undefined) return [expression];
  return [...new Set(selectorsOf(parse(expression)).map((selector) => format(selector)))].sort();
}
