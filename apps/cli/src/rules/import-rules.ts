/** `ringwatch rules check` and `ringwatch rules import`. */
import { Failure } from '../broker-api.ts';
import type { CommandContext } from '../command-context.ts';
import { plural } from '../plural.ts';
import type { ConfigSyncFlags } from '../config/find-config-sync.ts';
import { asLines } from '../terminal.ts';
import { planImport, type PlannedRule } from './import-plan.ts';
import { readRuleFiles, titleOf, type RuleFiles } from './rule-file.ts';
import { builtInRule, StoredRules } from './stored-rules.ts';

type Print = CommandContext['print'];

/** @throws {Failure} after printing every error of the files. */
export async function readValidFiles(
  files: readonly string[],
  print: Print,
  outcome = '',
): Promise<RuleFiles> {
  const result = await readRuleFiles(files);
  const { errors } = result;
  if (errors.length === 0) return result;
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

/** Plans first, so that an error names the rule's file and line. */
async function writeAll(
  stored: StoredRules,
  changes: readonly PlannedRule[],
  isDryRun: boolean,
): Promise<void> {
  if (changes.length === 0) return;
  const [error] = await stored.validate(changes);
  if (error !== undefined) {
    const source = changes.find(({ key }) => key === error.key)?.source;
    const location = source && `${source.file}:${source.line}: ${titleOf(source)}`;
    const detail = [location, error.field, error.detail].filter(Boolean).join(': ');
    throw new Failure(`${detail}; nothing was imported`);
  }
  if (isDryRun) return;
  await stored.putAll(changes, 'rules import').catch(({ message, exitCode }: Failure) => {
    throw new Failure(`${message}; repeat the import`, exitCode);
  });
}

export async function importRules(
  files: readonly string[],
  flags: ConfigSyncFlags & { readonly dryRun?: boolean },
  print: Print,
): Promise<void> {
  const { dryRun = false } = flags;
  const result = await readValidFiles(files, print, '; nothing was imported');
  const stored = await StoredRules.read(flags);
  const plan = planImport(result.rules, stored.documents);
  const changes = plan.rules.filter(({ action }) => action !== 'unchanged');
  await writeAll(stored, changes, dryRun);
  const rules = plan.rules.map(({ key, action, value, source: { name, group, file, line } }) => {
    const [replacesBuiltIn, disabled] = [builtInRule(key) !== undefined, value.disabled === true];
    return { key, name, group, file, line, action, replacesBuiltIn, disabled };
  });
  const counts = ['created', 'updated', 'unchanged'].map(
    (kind) => `${rules.filter(({ action }) => action === kind).length} ${kind}`,
  );
  const lines = [
    ...rules.flatMap(({ key, action, replacesBuiltIn, disabled }) => {
      const note = replacesBuiltIn ? ', which replaces the built-in rule' : '';
      return action === 'unchanged' ? [] : [`${action} ${key}${note}${disabled ? ' (disabled)' : ''}`];
    }),
    ...plan.leftover.map((key) => `kept ${key}, which is in an imported group but in none of the files`),
    `${counts.join(', ')}${dryRun ? '; dry run: nothing was written' : ''}`,
  ];
  print({ dryRun, rules, leftover: plan.leftover }, asLines(lines));
}
