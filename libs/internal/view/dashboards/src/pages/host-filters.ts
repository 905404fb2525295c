import { literalPattern, type HostFilter } from '@ringwatch/host-measures';

/** The brokers' limit for a regular expression is 16,384 characters. */
const PATTERN_CHARACTERS_MAX = 8_000;

/** Returns filters that together select exactly these hosts. Long lists need several. */
export function hostFilters(hostIds: readonly string[]): HostFilter[] {
  const patterns: string[] = [];
  for (const hostId of hostIds) {
    const escaped = literalPattern(hostId);
    const last = patterns.at(-1);
    if (last === undefined || last.length + escaped.length >= PATTERN_CHARACTERS_MAX) patterns.push(escaped);
    else patterns[patterns.length - 1] = `${last}|${escaped}`;
  }
  return patterns.map((pattern) => ({ operator: '=~', pattern }));
}
