/** Decides whether a file lost its rules by accident: through a typo, a truncation or an unmounted volume. */
import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { quoteShell } from '@ringwatch/kernel/text';
import { formatFinding, matchesPattern, type PrometheusConfig } from '@ringwatch/scrape/prometheus';
import type { ListedFiles } from './listed-files.ts';

export interface DeletionReview {
  /** The files whose stored rules stay. */
  readonly kept: readonly string[];
  readonly warnings: readonly string[];
}

export interface MissingPolicy {
  /** The path of the prometheus.yml. */
  readonly path: string;
  /** Keeps rules also where their deletion may be intended. */
  readonly keepMissing?: boolean | undefined;
  /** Deletes rules also where an accident is likely. */
  readonly deleteMissing?: boolean | undefined;
}

/** @param losing the absolute paths of the files whose stored rules a sync would delete. */
export function reviewDeletions(
  losing: readonly string[],
  config: PrometheusConfig,
  { files, skipped }: ListedFiles,
  { path, keepMissing = false, deleteMissing = false }: MissingPolicy,
): DeletionReview {
  const kept = skipped.map(({ file }) => file);
  const warnings = skipped.map(formatFinding);
  if (deleteMissing) return { kept, warnings };
  const command = `run "ringwatch rules sync --delete-missing ${quoteShell(path)}"`;
  const accident = files.length === 0 ? explainTotalLoss(losing, config) : undefined;
  if (accident !== undefined) {
    const remedy = `to delete them, write "rule_files: []", or ${command}`;
    warnings.push(`all stored rules are kept, because ${accident}; ${remedy}`);
    return { kept: losing, warnings };
  }
  for (const file of losing) {
    const doubt = explainMissing(file, config);
    if (doubt === undefined) continue;
    if (keepMissing) {
      kept.push(file);
      const remedy = `to delete them, ${doubt.remedy}, or ${command}`;
      warnings.push(`the rules of ${file} are kept, because ${doubt.cause}; ${remedy}`);
    } else {
      const undo = 'to undo that, restore the file and sync again; --keep-missing keeps such rules';
      warnings.push(`the sync deletes the rules of ${file}, because ${doubt.cause}; ${undo}`);
    }
  }
  return { kept, warnings };
}

/** Returns undefined if a configuration without rule files is plausible. */
function explainTotalLoss(losing: readonly string[], config: PrometheusConfig): string | undefined {
  const [first] = losing;
  if (first === undefined) return undefined;
  if (config.isEmpty) return 'the configuration file is empty';
  const patterns = config.unmatchedRulePatterns;
  const isLastFileDeleted = losing.length === 1 && !existsSync(first) && existsSync(dirname(first));
  if (patterns.length === 0 || isLastFileDeleted) return undefined;
  return `no file matches ${patterns.join(' or ')}`;
}

function explainMissing(
  file: string,
  config: PrometheusConfig,
): { cause: string; remedy: string } | undefined {
  const pattern = config.unmatchedRulePatterns.find((one) => matchesPattern(one, file));
  if (pattern !== undefined)
    return { cause: `no file matches ${pattern}`, remedy: 'remove that entry from rule_files' };
  if (config.ruleFiles.includes(file) && statSync(file).size === 0)
    return { cause: 'the file is empty', remedy: 'write "groups: []"' };
  return undefined;
}

/** Returns the warning that precedes the deletion of a file's last rules. */
export function describeEmptied(owner: string): string {
  const undo = 'to undo that, restore the file and repeat the command';
  return `this deletes all rules of ${owner}, which is empty, missing or no longer listed; ${undo}`;
}
