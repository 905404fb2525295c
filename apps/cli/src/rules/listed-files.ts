/** Selects the files that the `rule_files` of a prometheus.yml contribute. */
import { toSkippedFile, type Finding, type PrometheusConfig } from '@ringwatch/scrape/prometheus';
import { readRuleFiles } from './rule-file.ts';

export interface ListedFiles {
  readonly files: readonly string[];
  /** A warning for each hidden file that is left out because it is invalid. */
  readonly skipped: readonly Finding[];
}

export async function listRuleFiles({ ruleFiles, hiddenRuleFiles }: PrometheusConfig): Promise<ListedFiles> {
  const skipped = new Map<string, Finding>();
  const { errors } = await readRuleFiles(hiddenRuleFiles);
  for (const error of errors) if (!skipped.has(error.file)) skipped.set(error.file, toSkippedFile(error));
  return { files: ruleFiles.filter((file) => !skipped.has(file)), skipped: [...skipped.values()] };
}
