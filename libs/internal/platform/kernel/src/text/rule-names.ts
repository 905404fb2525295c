/** Leaves room for a suffix within the 128 characters of a key. */
const STEM_CHARS_MAX = 120;

/** Derives an unused document key, which is ASCII, from a rule's name in any language. */
export function freeRuleKey(name: string, isTaken: (key: string) => boolean): string {
  const stem =
    name
      .replaceAll(/[^\w.-]+/g, '_')
      .replace(/^[_.-]+/, '')
      .slice(0, STEM_CHARS_MAX) || 'rule';
  let key = stem;
  for (let count = 2; isTaken(key); count++) key = `${stem}.${count}`;
  return key;
}

/** Keyboards and file systems differ in whether they compose a letter and its accent. */
export function isSameName(a: string, b: string): boolean {
  return a.normalize() === b.normalize();
}
