/** `ringwatch rules`: manages alerting and recording rules. */
import { builtInRule } from '@ringwatch/alerting';
import { asLines, type ConfigSyncFlags } from '@ringwatch/operator-client';
import { Option, type Command } from 'commander';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { describeMissing } from '../config/list-families.ts';
import { printWarnings, type DeletionFlags } from '../confirm.ts';
import { gatewayOption } from '../query/gateway-flag.ts';
import { withTimeRange } from '../time-range.ts';
import { checkRules, importRules, syncRules } from './import-rules.ts';
import { previewRules, type PreviewFlags } from './preview-rules.ts';
import { needsName, titleByKey } from './rule-titles.ts';
import { StoredRules } from './stored-rules.ts';

type Print = CommandContext['print'];

const flagsOf = (command: Command): ConfigSyncFlags => command.optsWithGlobals<ConfigSyncFlags>();

export function addRulesCommands(program: Command, context: CommandContext): void {
  const { print } = context;
  const rules = program
    .command('rules')
    .description('check, import, preview and manage alerting and recording rules');
  const add = (usage: string, description: string): Command =>
    rules
      .command(usage)
      .description(description)
      .option('--config-sync <address>', 'host:port of config-sync; default: as reported by the broker');
  rules
    .command('check <files...>')
    .description('validate Prometheus rule files, directories or globs, without a running system')
    .action((files: string[]) => checkRules(files, print));
  add('import <files...>', 'store the rules of Prometheus rule files, directories or globs')
    .option('--prune', 'delete the stored rules that these files and directories no longer have')
    .option('-y, --yes', 'delete all rules of a file without confirmation')
    .option('--as <name>', 'the name that owns the rules; default: the Git origin and path, or the full path')
    .option('--dry-run', 'list the changes and write nothing')
    .action((files: string[], _: unknown, command: Command) => importRules(files, flagsOf(command), print));
  add(
    'sync <file>',
    "store the rules of a prometheus.yml's rule_files, and delete those that it no longer has",
  )
    .option('-y, --yes', 'delete all rules of a file without confirmation')
    .option('--keep-missing', 'the default: keep the rules of empty and missing files')
    .addOption(
      new Option(
        '--delete-missing',
        'delete the rules of all missing and empty files, without confirmation',
      ).conflicts('keepMissing'),
    )
    .option('--dry-run', 'list the changes and write nothing')
    .action((file: string, _: unknown, command: Command) => syncRules(file, flagsOf(command), print));
  const preview = add(
    'preview [rule]',
    'show when a stored rule, the rules of a file or an expression would have fired',
  )
    .addOption(gatewayOption())
    .option('--file <file>', 'a Prometheus rule file; [rule] selects an alert name in it')
    .addOption(new Option('--expr <expression>', 'a PromQL expression').conflicts('file'))
    .option('--for <duration>', "how long the condition must hold; default: the rule's value")
    .option('--keep-firing-for <duration>', "how long an alert outlasts it; default: the rule's value");
  withTimeRange(preview, { start: 'default: now-1d', end: 'default: now' }).action(
    (name: string | undefined, _: unknown, command: Command) =>
      previewRules(name, command.optsWithGlobals<PreviewFlags>(), context),
  );
  add('list', 'list the built-in and the stored rules').action(async (_: unknown, command: Command) =>
    listRules(await StoredRules.read(flagsOf(command)), print),
  );
  add('delete <keys...>', 'delete stored rules by key or name; a replaced built-in rule applies again')
    .option('--dry-run', 'list the rules and delete nothing')
    .action(async (keys: string[], { dryRun = false }: DeletionFlags, command: Command) =>
      deleteRules(await StoredRules.read(flagsOf(command)), keys, dryRun, print),
    );
  for (const [verb, description] of [
    ['disable', 'stop evaluating built-in or stored rules, by key or name'],
    ['enable', 'evaluate disabled rules again, by key or name'],
  ] as const) {
    add(`${verb} <keys...>`, description).action(async (keys: string[], _: unknown, command: Command) =>
      switchRules(await StoredRules.read(flagsOf(command)), keys, `${verb}d`, print),
    );
  }
}

function listRules(stored: StoredRules, print: Print): void {
  const [rules, { unreadable }] = [stored.list(), stored];
  const rows = rules.map((rule) => {
    const { key, group, labels, state, origin, isRecording, name, file = '-' } = rule;
    const cells = [key, group, labels['severity'] ?? '-', state, origin, isRecording ? name : '-', file];
    return needsName(rule) ? [...cells, name] : cells;
  });
  const broken = rules.flatMap((rule) =>
    rule.broken === undefined ? [] : [`${titleByKey(rule)}: ${rule.broken}`],
  );
  const missing = [...stored.missingKeys].map((key) => ({ family: 'alert-rules', key }));
  printWarnings(describeMissing({ missing }));
  const header = ['KEY', 'GROUP', 'SEVERITY', 'STATE', 'ORIGIN', 'RECORDS', 'FILE'];
  // The column is last, so that scripts find the other columns in their places.
  if (rules.some(needsName)) header.push('NAME');
  print({ rules, unreadable }, table([header, ...rows]) + asLines([...broken, ...unreadable]));
}

async function deleteRules(
  stored: StoredRules,
  keysOrNames: readonly string[],
  dryRun: boolean,
  print: Print,
): Promise<void> {
  const rules = stored.getAll(keysOrNames);
  const keys = rules.map(({ key }) => key);
  for (const key of keys) stored.checkStored(key);
  const titles = rules.map(
    (rule) =>
      titleByKey(rule) + (builtInRule(rule.key) === undefined ? '' : '; the built-in rule applies again'),
  );
  if (dryRun)
    return print(
      { dryRun, matched: keys, deleted: [] },
      asLines(titles.map((title) => `would delete ${title}`)),
    );
  for (const key of keys) await stored.delete(key);
  print({ deleted: keys }, asLines(titles.map((title) => `deleted ${title}`)));
}

async function switchRules(
  stored: StoredRules,
  keysOrNames: readonly string[],
  state: 'disabled' | 'enabled',
  print: Print,
): Promise<void> {
  const rules: { key: string; state: string; changed: boolean }[] = [];
  const lines: string[] = [];
  for (const rule of stored.getAll(keysOrNames)) {
    const changed = await stored.setDisabled(rule.key, state === 'disabled');
    rules.push({ key: rule.key, state, changed });
    lines.push(changed ? `${state} ${titleByKey(rule)}` : `${titleByKey(rule)} is already ${state}`);
  }
  print({ rules }, asLines(lines));
}
