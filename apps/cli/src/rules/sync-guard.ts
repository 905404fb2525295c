/** Decides whether a file lost its rules by accident: through a typo, a truncation or an unmounted volume. */
import { existsSync, readFileSync } from 'node:fs';
import { decodeText, quoteShell } from '@ringwatch/kernel/text';
import { formatFinding, matchesPattern, type PrometheusConfig } from '@ringwatch/scrape/prometheus';
import type { ListedFiles } from './listed-files.ts';

export interface DeletionReview {
  /** The files whose stored rules stay. */
  readonly kept: readonly string[];
  readonly warnings: readonly string[];
}

export interface SyncSource extends ListedFiles {
  /** The path of the prometheus.yml. */
  readonly path: string;
  readonly config: PrometheusConfig;
  /** The listed files that have a rule. */
  readonly filesWithRules: ReadonlySet<string>;
}

/** An empty list outside a comment, as in `groups: []`. A truncation cannot produce one. */
const EMPTY_LIST = /^[^#\n]*\b(groups|rules|items)["']? *: *\[\s*\]/m;

/** @param losing the absolute paths of the files whose stored rules a sync would delete. */
export function reviewDeletions(
  losing: readonly string[],
  source: SyncSource,
  deleteMissing: boolean,
): DeletionReview {
  const kept = source.skipped.map(({ file }) => file);
  const warnings = source.skipped.map(formatFinding);
  if (deleteMissing) return { kept, warnings };
  const command = `run "ringwatch rules sync --delete-missing ${quoteShell(source.path)}"`;
  for (const file of losing) {
    const doubt = findAccident(file, source);
    if (doubt === undefined) continue;
    kept.push(file);
    const remedy = `to delete them, ${doubt.remedy}, or ${command}`;
    warnings.push(`the rules of ${file} are kept, because ${doubt.cause}; ${remedy}`);
  }
  return { kept, warnings };
}

function findAccident(
  file: string,
  { config, files, filesWithRules }: SyncSource,
): { cause: string; remedy: string } | undefined {
  if (config.isEmpty) return { cause: 'the configuration file is empty', remedy: 'write "rule_files: []"' };
  if (files.includes(file)) {
    if (filesWithRules.has(file)) return undefined;
    const isDeliberate = EMPTY_LIST.test(decodeText(readFileSync(file), { source: file }));
    return isDeliberate ? undefined : { cause: 'the file has no rules', remedy: 'write "groups: []"' };
  }
  const unmatched = config.unmatchedRulePatterns;
  // A mistyped pattern no longer matches the files that it was meant for.
  const mayBeMistyped = files.length === 0 || existsSync(file);
  const pattern = unmatched.find((one) => matchesPattern(one, file) || mayBeMistyped);
  if (pattern === undefined) return undefined;
  return { cause: `no file matches ${pattern}`, remedy: 'remove that entry from rule_files' };
}

/** Returns the warning that precedes the deletion of a file's last rules. */
export function describeEmptied(owner: string): string {
  const undo = 'to undo that, restore the file and repeat the command';
  return `this deletes all rules of ${owner}, which is empty, missing or no longer listed; ${undo}`;
}
