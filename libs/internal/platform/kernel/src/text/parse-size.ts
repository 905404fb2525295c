const SIZE = /^(\d{1,16}(?:\.\d{1,16})?) ?(?:([KMGT])(i?))?B?$/i;
const PREFIXES = 'KMGT';

/** For error messages. */
export const SIZE_FORMS = 'a number of bytes, or a size such as 512MiB or 150GB';

/** Parses bytes. `GB` and `G` are powers of 1,000, and `GiB` and `Gi` powers of 1,024. */
export function parseSize(text: string): number | undefined {
  const [, number, prefix, binary] = SIZE.exec(text) ?? [];
  if (number === undefined) return undefined;
  const power = prefix === undefined ? 0 : PREFIXES.indexOf(prefix.toUpperCase()) + 1;
  const bytes = Number(number) * (binary ? 1_024 : 1_000) ** power;
  const isWhole = power > 0 || Number.isInteger(bytes);
  return isWhole && bytes <= Number.MAX_SAFE_INTEGER ? Math.round(bytes) : undefined;
}
