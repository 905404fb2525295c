/**
 * Converts a scalar to an unsigned integer as go-yaml does: `1_000`, `1e3`, `0x10` and the octal `010` are
 * valid, and a fraction is cut off. Returns 0 for empty text, and undefined for any other value.
 */
export function parseCount(text: string): number | undefined {
  const count = Number(text.replaceAll('_', '').replace(/^\+?0(?=[0-7]+$)/, '0o'));
  return count >= 0 && count <= 2 ** 64 ? Math.trunc(count) : undefined;
}
