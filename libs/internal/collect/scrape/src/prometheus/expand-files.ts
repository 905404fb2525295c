/** Expands the entries of `rule_files` and `scrape_config_files`. */
import { stat } from 'node:fs/promises';
import { Fault, toFault } from '@ringwatch/kernel';
import { expandPattern, isHiddenMatch, isMissingFile, isPattern } from '../discovery/file-pattern.ts';

interface Expansion {
  /** A path without wildcards is listed even if it is missing. */
  readonly files: readonly string[];
  /** The hidden files among them that only wildcards name, such as the `._a.yml` of a macOS archive. */
  readonly hidden: readonly string[];
  /** The entries that name no existing file. */
  readonly unmatched: readonly string[];
}

/** @throws {Fault} `invalid_argument` if a folder exists and cannot be listed. */
export async function expandFiles(patterns: readonly string[]): Promise<Expansion> {
  const files = new Set<string>();
  const visible = new Set<string>();
  const unmatched = new Set(patterns);
  for (const pattern of patterns) {
    const paths = await expandPattern(pattern).catch((error: unknown) => {
      if (isMissingFile(error)) return [];
      throw new Fault('invalid_argument', `cannot list ${pattern}: ${toFault(error).detail}`);
    });
    for (const path of paths) {
      const stats = await stat(path).catch(() => undefined);
      const isFile = stats?.isFile() ?? false;
      if (isFile) unmatched.delete(pattern);
      if (isFile || !isPattern(pattern)) files.add(path);
      if (!isHiddenMatch(pattern, path)) visible.add(path);
    }
  }
  const hidden = [...files].filter((file) => !visible.has(file));
  return { files: [...files], hidden, unmatched: [...unmatched] };
}
