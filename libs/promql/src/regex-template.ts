/** The replacement templates of Go's regular expressions. */
import type { Matcher } from 're2js';

/** `$$`, `$name` or `${name}`, where a name is a group's name or number. */
const REFERENCE = /\$(?:\$|([\p{L}\p{Nd}_]+)|\{([\p{L}\p{Nd}_]+)\})/gu;

/** @param checkLength receives the length of the text inserted so far, and may throw. */
export function expandTemplate(
  template: string,
  match: Matcher,
  checkLength: (length: number) => void,
): string {
  let length = 0;
  return template.replaceAll(REFERENCE, (_, bare?: string, braced?: string) => {
    const name = bare ?? braced;
    if (name === undefined) return '$';
    const group = /^(?:0|[1-9]\d*)$/.test(name) ? Number(name) : match.pattern().namedGroups()[name];
    const text = typeof group !== 'number' || group > match.groupCount() ? '' : (match.group(group) ?? '');
    length += text.length;
    checkLength(length);
    return text;
  });
}
