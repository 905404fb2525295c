/** Shows the names of rules beside their keys. A key is ASCII, so it loses the letters of other scripts. */

interface NamedRule {
  readonly key: string;
  readonly name: string;
}

export function needsName({ name }: NamedRule): boolean {
  return /\P{ASCII}/u.test(name);
}

/** Such as `HighLoad`, or `rule.2 (内存不足)`. */
export function titleByKey(rule: NamedRule): string {
  return needsName(rule) ? `${rule.key} (${rule.name})` : rule.key;
}
