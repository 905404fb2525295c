/**
 * Globs whose only wildcard is `*`, matched in O(pattern + text) time. Each literal between stars is searched
 * once with the Knuth-Morris-Pratt algorithm (SIAM J. Comput. 6, 1977). The leftmost match is always
 * sufficient, because a star matches any text.
 */

/** Compiles `pattern` into a predicate: `web-*` matches `web-1`. Every character except `*` is literal. */
export function compileGlob(pattern: string): (text: string) => boolean {
  const parts = pattern.split('*');
  if (parts.length === 1) return (text) => text === pattern;
  const head = parts[0] as string;
  const tail = parts.at(-1) as string;
  const middle = parts
    .slice(1, -1)
    .filter((part) => part !== '')
    .map(compileSearch);
  return (text) => {
    if (text.length < head.length + tail.length) return false;
    if (!text.startsWith(head) || !text.endsWith(tail)) return false;
    const end = text.length - tail.length;
    let at = head.length;
    for (const search of middle) {
      at = search(text, at, end);
      if (at < 0) return false;
    }
    return true;
  };
}

/** Compiles a search for `part` in `text[from, end)`. It returns the index after the first match, or -1. */
function compileSearch(part: string): (text: string, from: number, end: number) => number {
  if (part.length === 1) return (text, from, end) => afterChar(text, part, from, end);
  const borders = bordersOf(part);
  return (text, from, end) => {
    let matched = 0;
    for (let i = from; i < end; i++) {
      while (matched > 0 && text[i] !== part[matched]) matched = borders[matched - 1] as number;
      if (text[i] === part[matched]) matched++;
      if (matched === part.length) return i + 1;
    }
    return -1;
  };
}

/** The same search for a single character, which needs no table. */
function afterChar(text: string, char: string, from: number, end: number): number {
  const at = text.indexOf(char, from);
  return at < 0 || at >= end ? -1 : at + 1;
}

/** For each prefix of `part`, the length of its longest proper prefix that is also its suffix. */
function bordersOf(part: string): Uint16Array {
  const borders = new Uint16Array(part.length);
  let border = 0;
  for (let i = 1; i < part.length; i++) {
    while (border > 0 && part[i] !== part[border]) border = borders[border - 1] as number;
    if (part[i] === part[border]) border++;
    borders[i] = border;
  }
  return borders;
}
