/** Loads a `prometheus.yml`, with a finding for each of its settings. It contacts no server. */
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { Fault, toFault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import type { Labels } from '@ringwatch/metrics';
import { expandFiles } from './expand-files.ts';
import { readAlerting, type AlertmanagerSet } from './read-alerting.ts';
import { readJob, readJobDefaults, type JobDefaults, type ScrapeJob } from './read-job.ts';
import { SECOND_DOCUMENT, Section, type Finding } from './section.ts';

export interface PrometheusConfig {
  readonly jobs: readonly ScrapeJob[];
  /** The names of the jobs that need a feature which ringwatch lacks, unless they are skipped. */
  readonly unsupportedJobs: readonly string[];
  /** The names of such jobs with `skipsUnsupportedJobs`. They are not in `jobs`. */
  readonly skippedJobs: readonly string[];
  /** Absolute paths. A path without wildcards is listed even if it does not exist. */
  readonly ruleFiles: readonly string[];
  /** The hidden files among them that only wildcards name. An invalid one is skipped. */
  readonly hiddenRuleFiles: readonly string[];
  /** The entries of `rule_files` that name no existing file. */
  readonly unmatchedRulePatterns: readonly string[];
  /** Whether the file has no setting. */
  readonly isEmpty: boolean;
  readonly evaluationIntervalMs: number;
  /** For alerts. As in Prometheus, stored series do not get them. */
  readonly externalLabels: Labels;
  readonly alertmanagers: readonly AlertmanagerSet[];
  readonly findings: readonly Finding[];
}

export interface LoadOptions {
  /** The variables that settings may refer to. */
  readonly env?: NodeJS.ProcessEnv;
  /** An error in a supported job, such as a misspelt setting, is refused all the same. */
  readonly skipsUnsupportedJobs?: boolean;
}

const FILE_BYTES_MAX = 8 * 1024 * 1024;
const REFUSALS_SHOWN = 10;
const IGNORED_SECTIONS = {
  remote_write: 'samples go only to the brokers',
  remote_read: "queries read only ringwatch's data",
  storage: 'the brokers have their own retention and limits; set historyRetentionMs in brokers/settings',
  otlp:
    "the brokers accept OTLP with Prometheus' default translation; for promote_resource_attributes, run " +
    `ringwatch config set brokers/settings 'promoteResourceAttributes=[NAME, …]'`,
  runtime: 'it tunes the Go runtime',
  tracing: 'ringwatch sends no traces',
};
const OTHER_SECTIONS = [
  'global',
  'rule_files',
  'scrape_config_files',
  'scrape_configs',
  ...Object.keys(IGNORED_SECTIONS),
];
/** Data is missing if one of these settings is ignored. */
const LOSSY_SETTINGS = [
  'remote_write',
  'remote_read',
  'scrape_config_files',
  'scrape_native_histograms',
  SECOND_DOCUMENT,
];

/**
 * @param scope `scraping` ignores the rules and the Alertmanagers, which an agent does not use.
 * @throws {Fault} `invalid_argument` if a file cannot be read as text.
 */
export async function loadPrometheusConfig(
  file: string,
  scope: 'all' | 'scraping',
  { env = {}, skipsUnsupportedJobs = false }: LoadOptions = {},
): Promise<PrometheusConfig> {
  const root = await readRoot(file, env);
  for (const [key, reason] of Object.entries(IGNORED_SECTIONS)) root.ignore([key], reason);
  root.reject(['groups'], 'this is a rule file; list it under rule_files, or use "ringwatch rules check"');
  root.reject(['machines'], 'this is an inventory; "ringwatch deploy" checks it');
  const global = root.section('global');
  if (scope === 'scraping')
    global.ignore(['external_labels'], 'they are not added to samples; use relabel_configs');
  global.ignore(['query_log_file'], 'the brokers log slow queries');
  global.ignore(['rule_query_offset'], 'set query_offset in the rule groups');
  const roots = [root];
  const defaults = readJobDefaults(global);
  const jobFiles = await expandFiles(root.paths('scrape_config_files'));
  const skipped = await findInvalidJobFiles(jobFiles.hidden, defaults, env);
  for (const included of jobFiles.files) {
    if (skipped.some((finding) => finding.file === included)) continue;
    if (existsSync(included)) roots.push(await readRoot(included, env));
    else root.ignore(['scrape_config_files'], `${included} does not exist; create it or correct the path`);
  }
  if (scope === 'scraping')
    root.ignore(['rule_files', 'alerting'], 'an agent only scrapes; "ringwatch start" applies it');
  const rules = await expandFiles(scope === 'all' ? root.paths('rule_files') : []);
  const config = {
    ...readJobs(roots, defaults, skipsUnsupportedJobs),
    ruleFiles: rules.files,
    hiddenRuleFiles: rules.hidden,
    unmatchedRulePatterns: rules.unmatched,
    isEmpty: root.keys.length === 0,
    externalLabels: global.labels('external_labels'),
    evaluationIntervalMs: global.durationMs('evaluation_interval', 60_000),
    alertmanagers: scope === 'all' ? readAlerting(root.section('alerting')) : [],
  };
  return { ...config, findings: [...roots.flatMap((section) => section.findings()), ...skipped] };
}

/** Returns the names of the ignored settings that cost data. */
export function listLossySettings({ findings }: PrometheusConfig): string[] {
  const ignored = findings.filter(({ verdict }) => verdict === 'ignored');
  return LOSSY_SETTINGS.filter((name) => ignored.some(({ setting }) => setting.endsWith(name)));
}

export function formatFinding({ file, line, verdict, setting, message }: Finding): string {
  return [`${file}:${line}`, verdict, setting, message].filter(Boolean).join(': ');
}

/** @throws {Fault} `invalid_argument` if a setting is refused. */
export function checkAccepted(config: Pick<PrometheusConfig, 'findings' | 'unsupportedJobs'>): void {
  const refusals = config.findings.filter(({ verdict }) => verdict === 'refused');
  if (refusals.length === 0) return;
  const lines = refusals.slice(0, REFUSALS_SHOWN).map(formatFinding);
  const summary = 'cannot load the Prometheus configuration; "ringwatch check-config" lists all findings';
  throw new Fault('invalid_argument', [summary, ...lines, ...suggestSkipping(config)].join('\n'));
}

/** Returns the remedy for unsupported jobs as one line, or no line. */
export function suggestSkipping({ unsupportedJobs }: Pick<PrometheusConfig, 'unsupportedJobs'>): string[] {
  if (unsupportedJobs.length === 0) return [];
  const names = unsupportedJobs.slice(0, REFUSALS_SHOWN).map((name) => JSON.stringify(name));
  if (unsupportedJobs.length > names.length) names.push(`${unsupportedJobs.length - names.length} more`);
  const remedy = 'set --skip-unsupported-jobs (RINGWATCH_SKIP_UNSUPPORTED_JOBS=true)';
  return [`to run the other jobs without ${names.join(', ')}, ${remedy}`];
}

/**
 * Reads only the section `alerting`, so a broker needs no other file that the configuration names.
 * @throws {Fault} `invalid_argument` if the file cannot be read, or has a refused setting in that section.
 */
export async function loadAlertingConfig(
  file: string,
  env: NodeJS.ProcessEnv,
): Promise<readonly AlertmanagerSet[]> {
  const root = await readRoot(file, env);
  const sets = readAlerting(root.section('alerting'));
  root.ignore(OTHER_SECTIONS, 'it is not about Alertmanagers');
  checkAccepted({ findings: root.findings(), unsupportedJobs: [] });
  return sets;
}

async function readRoot(file: string, env: NodeJS.ProcessEnv): Promise<Section> {
  let bytes: Buffer;
  try {
    const stats = await stat(file);
    if (!stats.isFile()) throw new Error('it is not a regular file');
    if (stats.size > FILE_BYTES_MAX)
      throw new Error(
        `it has ${stats.size} bytes (limit ${FILE_BYTES_MAX}); split it with scrape_config_files`,
      );
    bytes = await readFile(file);
  } catch (error) {
    throw new Fault('invalid_argument', `cannot read ${file}: ${toFault(error).detail}`);
  }
  return Section.parse({ file, env }, decodeText(bytes, { source: file }));
}

/** Returns a finding for each file that would be refused on its own. */
async function findInvalidJobFiles(
  files: readonly string[],
  defaults: JobDefaults,
  env: NodeJS.ProcessEnv,
): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const file of files) {
    try {
      const root = await readRoot(file, env);
      readJobs([root], defaults, true);
      const refusal = root.findings().find(({ verdict }) => verdict === 'refused');
      if (refusal !== undefined) findings.push(toSkippedFile(refusal));
    } catch (error) {
      findings.push(toSkippedFile({ file, message: toFault(error).detail }));
    }
  }
  return findings;
}

/** Returns the warning that replaces an error in a hidden file. */
export function toSkippedFile(
  error: Pick<Finding, 'file' | 'message'> & { readonly line?: number },
): Finding {
  const { file, line = 1 } = error;
  const message = `this hidden file is invalid, and is skipped: ${error.message}`;
  return { file, line, verdict: 'ignored', setting: '', message };
}

/** Replaces `$NAME` and `${NAME}` from the environment, and omits the labels that end up empty. */
export function externalLabelsOf({ externalLabels }: PrometheusConfig, env: NodeJS.ProcessEnv): Labels {
  const valueOf = (text: string, bare?: string, braced?: string): string =>
    text === '$$' ? '$' : (env[bare ?? braced ?? ''] ?? '');
  const expanded = Object.entries(externalLabels).map(
    ([name, value]) => [name, value.replaceAll(/\$(?:\$|(\w+)|\{(\w+)\})/g, valueOf)] as const,
  );
  return Object.fromEntries(expanded.filter(([, value]) => value !== ''));
}

function readJobs(
  roots: readonly Section[],
  defaults: JobDefaults,
  skipsUnsupported: boolean,
): Pick<PrometheusConfig, 'jobs' | 'unsupportedJobs' | 'skippedJobs'> {
  const jobs = new Map<string, ScrapeJob>();
  const unsupportedJobs: string[] = [];
  const skippedJobs: string[] = [];
  for (const section of roots.flatMap((root) => root.sections('scrape_configs'))) {
    const job = readJob(section, defaults);
    const isUnsupported = section.listUnsupported().length > 0;
    if (isUnsupported && skipsUnsupported) {
      section.skip(`the job ${JSON.stringify(job.name)} is skipped`);
      skippedJobs.push(job.name);
      continue;
    }
    if (isUnsupported) unsupportedJobs.push(job.name);
    if (jobs.has(job.name))
      section.refuse('job_name', `another job is named ${JSON.stringify(job.name)}; rename one`);
    jobs.set(job.name, job);
  }
  return { jobs: [...jobs.values()], unsupportedJobs, skippedJobs };
}
