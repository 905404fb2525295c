/** `ringwatch check-config`: reports how ringwatch treats each setting of a `prometheus.yml`. */
import { toFault } from '@ringwatch/kernel';
import { asLines, Failure, plural } from '@ringwatch/operator-client';
import { formatFinding, loadPrometheusConfig, type Finding } from '@ringwatch/scrape/internal/prometheus';
import type { Command } from 'commander';
import type { CommandContext } from './command-context.ts';
import { listMatcherWarnings } from './rules/outdated-matchers.ts';
import { readRuleFiles } from './rules/rule-file.ts';

const VERDICTS = ['supported', 'ignored', 'refused'] as const;
/** The text lists supported settings down to those of a job. */
const LISTED_DEPTH = 2;

export function addCheckConfigCommand(program: Command, { print }: CommandContext): void {
  program
    .command('check-config <file>')
    .description(
      'list the supported, ignored and refused settings of a prometheus.yml, and check its rule files',
    )
    .action((file: string) => checkConfig(file, print));
}

async function checkConfig(path: string, print: CommandContext['print']): Promise<void> {
  const config = await loadPrometheusConfig(path, 'all').catch((error: unknown) => {
    throw new Failure(toFault(error).detail);
  });
  const { rules, errors } = await readRuleFiles(config.ruleFiles);
  const findings = [
    ...config.findings,
    ...errors.map(({ file, line = 1, message }): Finding => ({
      file,
      line,
      verdict: 'refused',
      setting: '',
      message,
    })),
  ];
  const having = (wanted: Finding['verdict']): Finding[] =>
    findings.filter(({ verdict }) => verdict === wanted);
  const listed = VERDICTS.flatMap(having).filter(
    ({ verdict, setting }) => verdict !== 'supported' || setting.split('.').length <= LISTED_DEPTH,
  );
  const contents = [
    plural(config.jobs.length, 'job'),
    plural(rules.length, 'rule'),
    plural(config.alertmanagers.length, 'Alertmanager'),
  ];
  const counts = VERDICTS.map((verdict) => `${having(verdict).length} ${verdict}`);
  const warnings = listMatcherWarnings(rules);
  print(
    { jobs: config.jobs.map(({ name }) => name), rules: rules.length, findings, warnings },
    asLines([
      ...listed.map(formatFinding),
      ...warnings,
      `${contents.join(', ')}; settings: ${counts.join(', ')}`,
    ]),
  );
  if (having('refused').length > 0)
    throw new Failure(`cannot use ${path}: correct or remove the refused settings`);
}
