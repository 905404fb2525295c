/** Applies the rules of `--prometheus-config`. The apps read its jobs and Alertmanagers themselves. */
import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { quoteShell } from '@ringwatch/kernel/text';
import { type StartOptions } from '@ringwatch/launcher';
import { asLines, type GlobalFlags } from '@ringwatch/operator-client';
import {
  checkAccepted,
  externalLabelsOf,
  formatFinding,
  loadPrometheusConfig,
} from '@ringwatch/scrape/prometheus';
import { readValidFiles, syncRules } from '../rules/import-rules.ts';
import { listRuleFiles } from '../rules/listed-files.ts';
import { listMatcherWarnings } from '../rules/outdated-matchers.ts';
import { readSkipVariable } from '../skip-variable.ts';

/** A new config-sync may not know the cluster's version yet. */
const SYNC = { attempts: 10, delayMs: 1_000 };

/** Prints the ignored settings. @throws if the file or one of its rule files is invalid. */
export async function withPrometheusConfig(
  options: StartOptions,
  file: string,
  env: NodeJS.ProcessEnv,
): Promise<StartOptions> {
  const config = await loadPrometheusConfig(file, 'all', { skipsUnsupportedJobs: readSkipVariable(env) });
  checkAccepted(config);
  const { files } = await listRuleFiles(config);
  for (const missing of files.filter((path) => !existsSync(path)))
    process.stderr.write(asLines([`warning: the rule file ${missing} does not exist, and is skipped`]));
  const { rules } = await readValidFiles(
    files.filter(existsSync),
    (_, text) => process.stderr.write(text),
    ' in the rule files',
  );
  process.stderr.write(
    asLines(config.findings.filter(({ verdict }) => verdict === 'ignored').map(formatFinding)),
  );
  process.stderr.write(asLines(listMatcherWarnings(rules)));
  return {
    ...options,
    externalLabels: Object.entries(externalLabelsOf(config, env)).map((pair) => pair.join('=')),
  };
}

/** @returns the warnings and the counts of the import, or its failure. */
export async function applyRuleFiles(
  file: string,
  configSync: string,
  credentials?: Pick<GlobalFlags, 'certificates' | 'tokenFile'>,
): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await syncRuleFiles(file, configSync, credentials);
    } catch (error) {
      if (attempt === SYNC.attempts)
        return `NOT APPLIED: ${(error as Error).message}; run ringwatch rules sync ${quoteShell(file)}`;
      await delay(SYNC.delayMs);
    }
  }
}

/** @returns the warnings and the counts of the import. @throws with the errors of the rule files. */
export async function syncRuleFiles(
  file: string,
  configSync: string,
  credentials?: Pick<GlobalFlags, 'certificates' | 'tokenFile'>,
): Promise<string> {
  // A start is often unattended, and may precede the mount of a volume.
  const flags = { ...credentials, broker: configSync, configSync, skipsMissing: true, yes: true };
  let lines: string[] = [];
  await syncRules(file, flags, (_, text) => {
    lines = text.trimEnd().split('\n');
  }).catch((error: Error) => {
    error.message = [...lines, error.message].join('\n');
    throw error;
  });
  return [lines.at(-1), ...lines.filter((line) => /^(warning:|kept) /.test(line))].join('\n');
}
