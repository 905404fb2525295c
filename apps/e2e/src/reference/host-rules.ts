/** The rule files that the trial loads into both systems. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** The rules of trial-rules.yml whose results the trial knows in advance. */
export const WATCHDOG_ALERT = 'TrialWatchdog';
export const RECORDED_METRIC = 'instance:trial_cpus:count';

const OWN_FILE = join(import.meta.dirname, 'trial-rules.yml');
const CORPUS_FILES = [
  'rules/samber+awesome-prometheus-alerts/dist/rules/host-and-hardware/node-exporter.yml',
  'rules/monitoring-mixins+website/assets/node-exporter/alerts.yaml',
  'rules/monitoring-mixins+website/assets/node-exporter/rules.yaml',
];

/** The folder of published rule files, which is not part of the repository. */
export const corpusFolder = process.env['ECOSYSTEM_DIR'] || undefined;

export const rulesNote =
  corpusFolder === undefined
    ? "only the trial's own rules, because ECOSYSTEM_DIR is not set"
    : "the host rules in ECOSYSTEM_DIR and the trial's own rules";

/** @throws if the corpus lacks a file. */
export function ruleFiles(): string[] {
  if (corpusFolder === undefined) return [OWN_FILE];
  const files = CORPUS_FILES.map((file) => resolve(corpusFolder, file));
  const missing = files.find((file) => !existsSync(file));
  if (missing !== undefined)
    throw new Error(`cannot load the host rules: ${missing} does not exist; correct ECOSYSTEM_DIR`);
  return [OWN_FILE, ...files];
}
