/** `ringwatch check-config`: checks a `prometheus.yml`, a target file or a receivers file. */
import { toFault } from '@ringwatch/kernel';
import { asLines, Failure, plural } from '@ringwatch/operator-client';
import { inspectReceiversFile, isReceiversFile, listHints } from '@ringwatch/receivers';
import {
  formatFinding,
  inspectTargetFile,
  loadPrometheusConfig,
  suggestSkipping,
  type Discovery,
  type Finding,
} from '@ringwatch/scrape/prometheus';
import type { Command } from 'commander';
import type { CommandContext } from './command-context.ts';
import { listRuleFiles } from './rules/listed-files.ts';
import { listMatcherWarnings } from './rules/outdated-matchers.ts';
import { readRuleFiles } from './rules/rule-file.ts';

const VERDICTS = ['supported', 'ignored', 'refused'] as const;
/** The text lists supported settings down to those of a job. */
const LISTED_DEPTH = 2;

/** @param skipsByDefault the value of RINGWATCH_SKIP_UNSUPPORTED_JOBS. */
export function addCheckConfigCommand(
  program: Command,
  { print }: CommandContext,
  skipsByDefault: boolean,
): void {
  program
    .command('check-config <file>')
    .description(
      'list the supported, ignored and refused settings of a prometheus.yml, and check its rule files; ' +
        'or check a target file, or a receivers file and its templates',
    )
    .option(
      '--skip-unsupported-jobs',
      'accept a file with jobs that need an unsupported feature (env: RINGWATCH_SKIP_UNSUPPORTED_JOBS)',
    )
    .action(async (file: string, { skipUnsupportedJobs }: { readonly skipUnsupportedJobs?: boolean }) => {
      const targets = await inspectTargetFile(file);
      if (targets !== undefined) checkTargets(file, targets, print);
      else if (await isReceiversFile(file)) await checkReceivers(file, print);
      else await checkConfig(file, skipUnsupportedJobs ?? skipsByDefault, print);
    });
}

function checkTargets(path: string, { targets, problems }: Discovery, print: CommandContext['print']): void {
  const jobs = [...new Set(targets.map(({ labels }) => labels['job']))];
  const summary = `${plural(targets.length, 'target')}, ${plural(jobs.length, 'job')}`;
  print({ targets: targets.length, jobs, problems }, asLines([...problems, summary]));
  if (problems.length > 0)
    throw new Failure(`cannot use all targets of ${path}: correct the listed problems`);
}

async function checkReceivers(path: string, print: CommandContext['print']): Promise<void> {
  const file = await inspectReceiversFile(path);
  const { receivers, inhibitRules, templateFiles } = file;
  const findings = [...file.errors, ...file.warnings];
  const warnings = listHints(receivers);
  const contents = [
    plural(receivers.length, 'receiver'),
    plural(inhibitRules.length, 'inhibition rule'),
    plural(templateFiles.length, 'template file'),
  ];
  print(
    { receivers: receivers.map(({ name }) => name), templateFiles, findings, warnings },
    asLines([...findings.map(formatFinding), ...warnings, contents.join(', ')]),
  );
  if (findings.some(({ verdict }) => verdict === 'refused'))
    throw new Failure(`cannot use ${path}: correct or remove the refused settings`);
}

async function checkConfig(
  path: string,
  skipsUnsupportedJobs: boolean,
  print: CommandContext['print'],
): Promise<void> {
  const config = await loadPrometheusConfig(path, 'all', { skipsUnsupportedJobs }).catch((error: unknown) => {
    throw new Failure(toFault(error).detail);
  });
  const { files, skipped } = await listRuleFiles(config);
  const { rules, errors } = await readRuleFiles(files);
  const findings = [
    ...config.findings,
    ...skipped,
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
  const { skippedJobs } = config;
  const contents = [
    plural(config.jobs.length, 'job'),
    ...(skippedJobs.length === 0 ? [] : [plural(skippedJobs.length, 'skipped job')]),
    plural(rules.length, 'rule'),
    plural(config.alertmanagers.length, 'Alertmanager'),
  ];
  const counts = VERDICTS.map((verdict) => `${having(verdict).length} ${verdict}`);
  const warnings = listMatcherWarnings(rules);
  print(
    { jobs: config.jobs.map(({ name }) => name), skippedJobs, rules: rules.length, findings, warnings },
    asLines([
      ...listed.map(formatFinding),
      ...warnings,
      `${contents.join(', ')}; settings: ${counts.join(', ')}`,
    ]),
  );
  if (having('refused').length === 0) return;
  const remedies = ['correct or remove the refused settings', ...suggestSkipping(config)];
  throw new Failure(`cannot use ${path}: ${remedies.join('; ')}`);
}
