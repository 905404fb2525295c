/** `ringwatch rules check`, `import` and `sync`. */
import { existsSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { builtInRule, planImport, type ImportPlan, type PlannedRule } from '@ringwatch/alerting';
import { asLines, Failure, plural, type ConfigSyncFlags } from '@ringwatch/operator-client';
import { checkAccepted, loadPrometheusConfig } from '@ringwatch/scrape/prometheus';
import type { CommandContext } from '../command-context.ts';
import { warnBeforeDeletion } from '../confirm.ts';
import { printSystem, type SystemFlags } from '../system-notice.ts';
import { listCopyWarnings } from './copy-warnings.ts';
import { findRuleFiles, findVanished, OwnerNames, SYNC_PREFIX } from './find-rule-files.ts';
import { listRuleFiles } from './listed-files.ts';
import { readRuleFiles, titleOf, type RuleFiles } from './rule-file.ts';
import { titleByKey } from './rule-titles.ts';
import { StoredRules } from './stored-rules.ts';
import { describeEmptied, reviewDeletions, type DeletionReview } from './sync-guard.ts';

type Print = CommandContext['print'];
type Owners = Pick<OwnerNames, 'ofFile' | 'prefixes' | 'isNamedByPath'>;

interface ImportFlags extends ConfigSyncFlags, SystemFlags {
  readonly dryRun?: boolean;
  readonly prune?: boolean;
  readonly yes?: boolean;
  readonly as?: string;
}

interface SyncFlags extends ImportFlags {
  /** Whether a missing file without wildcards is skipped instead of failing the sync. */
  readonly skipsMissing?: boolean;
  readonly deleteMissing?: boolean;
}

/** Reviews the deletion of rules. Files are identified by their owner names. */
type Guard = (owners: readonly string[]) => DeletionReview;

/** @throws {Failure} after printing every error of the files. */
export async function readValidFiles(
  args: readonly string[],
  print: Print,
  outcome = '',
): Promise<RuleFiles & { files: string[] }> {
  const files = await findRuleFiles(args);
  const result = await readRuleFiles(files);
  const { errors } = result;
  if (errors.length === 0) return { ...result, files };
  const lines = errors.map(
    ({ file, line, message }) => `${file}${line === undefined ? '' : `:${line}`}: ${message}`,
  );
  print({ errors }, asLines(lines));
  throw new Failure(`found ${plural(errors.length, 'error')}${outcome}`);
}

export async function checkRules(files: readonly string[], print: Print): Promise<void> {
  const result = await readValidFiles(files, print);
  const recording = result.rules.filter(({ document }) => document.record !== undefined).length;
  const counts = [
    plural(result.rules.length - recording, 'alerting rule'),
    ...(recording > 0 ? [plural(recording, 'recording rule')] : []),
  ];
  print(result, `${counts.join(', ')}, no errors\n`);
}

async function planChecked(
  stored: StoredRules,
  { rules, files }: RuleFiles & { files: string[] },
  names: Owners,
): Promise<ImportPlan & { readonly warnings: string[] }> {
  const owners = new Map<string, string>();
  for (const file of files) owners.set(file, await names.ofFile(file));
  const prefixes = await names.prefixes();
  const imported = new Set(owners.values());
  // A file that gets a name with --as keeps the rules that it has under its path.
  const paths = new OwnerNames([], undefined);
  for (const file of files) imported.add(await paths.ofFile(file));
  const isImported = (file: string): boolean =>
    imported.has(file) || prefixes.some((prefix) => file.startsWith(prefix));
  const owned = rules.map((rule) => ({
    ...rule,
    document: { ...rule.document, file: owners.get(rule.file) },
  }));
  const others = stored.documents
    .flatMap(({ value }) => value.file ?? [])
    .filter((file) => !isImported(file));
  const vanished = await findVanished(others);
  const paired = planImport(owned, stored.documents, {
    isImported,
    isVanished: (file) => vanished.has(file),
  });
  // A rule that the source of truth has lost is written again, even if it is unchanged.
  const restore = (rule: PlannedRule): PlannedRule =>
    stored.missingKeys.has(rule.key) ? { ...rule, action: 'created' } : rule;
  const plan = { ...paired, rules: paired.rules.map(restore) };
  const [error] = await stored.validate(changesOf(plan));
  const scope = { isImported, isNamedByPath: names.isNamedByPath };
  if (error === undefined) return { ...plan, warnings: listCopyWarnings(plan, stored.documents, scope) };
  const source = plan.rules.find(({ key }) => key === error.key)?.source;
  const location = source && `${source.file}:${source.line}: ${titleOf(source)}`;
  const detail = [location, error.field, error.detail].filter(Boolean).join(': ');
  throw new Failure(`${detail}; nothing was imported`);
}

function changesOf({ rules }: ImportPlan): PlannedRule[] {
  return rules.filter(({ action }) => action !== 'unchanged');
}

export async function importRules(args: readonly string[], flags: ImportFlags, print: Print): Promise<void> {
  const names = new OwnerNames(args, flags.as);
  const result = await readValidFiles(args, print, '; nothing was imported');
  await storeRules(result, names, flags, print);
}

/** The configuration owns the rules, so a file that it no longer lists loses its rules too. */
export async function syncRules(path: string, flags: SyncFlags, print: Print): Promise<void> {
  // The rules do not depend on which jobs an agent can run.
  const config = await loadPrometheusConfig(path, 'all', { skipsUnsupportedJobs: true });
  checkAccepted(config);
  const prefix = `${SYNC_PREFIX}${await new OwnerNames([], undefined).ofFile(path)}:`;
  const toOwner = (file: string): string => prefix + relative(dirname(path), file);
  const names: Owners = {
    ofFile: async (file) => toOwner(file),
    prefixes: async () => [prefix],
    isNamedByPath: false,
  };
  const listed = await listRuleFiles(config);
  const { skipsMissing = false, deleteMissing = false } = flags;
  const files = skipsMissing || deleteMissing ? listed.files.filter(existsSync) : listed.files;
  const result = await readValidFiles(files, print, '; nothing was imported');
  const rules = result.rules.map((rule) => {
    const intervalMs = rule.document.intervalMs ?? config.evaluationIntervalMs;
    return { ...rule, document: { ...rule.document, intervalMs } };
  });
  const guard: Guard = (owners) => {
    const losing = owners
      .filter((owner) => owner.startsWith(prefix))
      .map((owner) => resolve(dirname(path), owner.slice(prefix.length)));
    const filesWithRules = new Set(rules.map(({ file }) => file));
    const source = { ...listed, files, filesWithRules, path, config };
    const { kept, warnings } = reviewDeletions(losing, source, deleteMissing);
    return { kept: kept.map(toOwner), warnings };
  };
  const yes = flags.yes ?? deleteMissing;
  await storeRules({ ...result, rules }, names, { ...flags, prune: true, yes }, print, guard);
}

/** Returns the owner names of the files that lose all their rules. */
function listEmptied(
  { rules }: ImportPlan,
  pruned: readonly string[],
  fileOf: ReadonlyMap<string, string | undefined>,
): string[] {
  const remaining = new Set(rules.map(({ value }) => value.file));
  const losing = new Set(pruned.flatMap((key) => fileOf.get(key) ?? []));
  return [...losing].filter((owner) => !remaining.has(owner));
}

async function storeRules(
  result: RuleFiles & { files: string[] },
  names: Owners,
  flags: ImportFlags,
  print: Print,
  guard?: Guard,
): Promise<void> {
  const { dryRun = false, prune = false } = flags;
  const stored = await StoredRules.read(flags);
  const plan = await planChecked(stored, result, names);
  const fileOf = new Map(stored.documents.map(({ key, value }) => [key, value.file]));
  const losing = new Set(plan.removed.flatMap((key) => fileOf.get(key) ?? []));
  const review = guard?.([...losing]);
  const guardedFiles = new Set<string | undefined>(review?.kept);
  const isGuarded = (key: string): boolean => guardedFiles.has(fileOf.get(key));
  const warnings = [...plan.warnings, ...(review?.warnings ?? [])];
  const pruned = prune ? plan.removed.filter((key) => !isGuarded(key)) : [];
  const kept = prune ? [] : plan.removed;
  const doubts = listEmptied(plan, pruned, fileOf).map(describeEmptied);
  if (pruned.length > 0) printSystem(flags);
  if (!dryRun && doubts.length > 0)
    await warnBeforeDeletion(doubts, `Delete ${plural(pruned.length, 'rule')}?`, flags);
  if (!dryRun)
    await stored.apply(changesOf(plan), pruned, 'rules import').catch(({ message, exitCode }: Failure) => {
      throw new Failure(`${message}; repeat the import`, exitCode);
    });
  const rules = plan.rules.map(({ key, action, value, source: { name, group, file, line } }) => {
    const replacesBuiltIn = builtInRule(key) !== undefined;
    return { key, name, group, file, line, action, replacesBuiltIn, disabled: value.disabled === true };
  });
  const counts = ['created', 'updated', 'unchanged'].map(
    (kind) => `${rules.filter(({ action }) => action === kind).length} ${kind}`,
  );
  if (prune) counts.push(`${pruned.length} deleted`);
  const nameOf = new Map(stored.documents.map(({ key, value }) => [key, value.record ?? value.name]));
  const storedTitle = (key: string): string => titleByKey({ key, name: nameOf.get(key) ?? key });
  const lines = [
    ...rules.flatMap(({ key, name, file, action, replacesBuiltIn, disabled }) => {
      const origin = result.files.length > 1 ? ` of ${file}` : '';
      const note = replacesBuiltIn ? ', which replaces the built-in rule' : '';
      return action === 'unchanged'
        ? []
        : [`${action} ${titleByKey({ key, name })}${origin}${note}${disabled ? ' (disabled)' : ''}`];
    }),
    ...pruned.map((key) => `deleted ${storedTitle(key)} of ${fileOf.get(key)}`),
    ...kept.map(
      (key) => `kept ${storedTitle(key)}, which ${fileOf.get(key)} no longer has; --prune deletes it`,
    ),
    ...plan.unowned.map(
      (key) =>
        `kept ${storedTitle(key)}, which is in an imported group ` +
        `but belongs to ${fileOf.get(key) ?? 'no file'}`,
    ),
    ...warnings.map((warning) => `warning: ${warning}`),
    `${counts.join(', ')}${dryRun ? '; dry run: nothing was written' : ''}`,
  ];
  const leftover = [...kept, ...plan.removed.filter(isGuarded), ...plan.unowned];
  print({ dryRun, rules, leftover, pruned, warnings }, asLines(lines));
}
