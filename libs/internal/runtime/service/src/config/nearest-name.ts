/** Returns the name in `known` that is most similar to `name`, ignoring case and separators. */
export function nearestName(name: string, known: readonly string[]): string {
  const distances = known.map((candidate) => nameDistance(normalize(name), normalize(candidate)));
  return known[distances.indexOf(Math.min(...distances))] as string;
}

function normalize(name: string): string {
  return name.toUpperCase().replaceAll(/[-. ]/g, '_');
}

/** Missing or extra whole words rank between one typo and two: `REDIS` is near `REDIS_URL`, not `PEERS`. */
function nameDistance(a: string, b: string): number {
  const edits = editDistance(a, b);
  const isPart = `_${a}_`.includes(`_${b}_`) || `_${b}_`.includes(`_${a}_`);
  return isPart ? Math.min(edits, 2 - 1 / (edits + 1)) : edits;
}

/** Levenshtein distance. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++) {
      const replace = (row[j] as number) + (a[i] === b[j] ? 0 : 1);
      next.push(Math.min(replace, (row[j + 1] as number) + 1, (next[j] as number) + 1));
    }
    row = next;
  }
  return row[b.length] as number;
}
