/** `ringwatch config`: declares the commands and their flags. */
import { SENSITIVE_FAMILIES } from '@ringwatch/config-store/internal';
import { systemClock } from '@ringwatch/kernel/system';
import {
  asLines,
  ConfigApi,
  EXIT,
  Failure,
  isFamily,
  parseId,
  type BrokerApi,
  type ConfigSyncFlags,
  type WriteFlags,
} from '@ringwatch/operator-client';
import { parseDuration } from '@ringwatch/promql';
import { Argument, InvalidArgumentError, Option, type Command } from 'commander';
import type { CommandContext } from '../command-context.ts';
import { appendTo, gatewayOption } from '../query/gateway-flag.ts';
import { resolveRuleName } from '../rules/stored-rules.ts';
import { applyFolder, type ApplyFlags } from './apply-folder.ts';
import { formatStatus, type Outcome } from './config-output.ts';
import {
  diffVersions,
  listDocuments,
  printDocument,
  readStored,
  readValue,
  rollBack,
  runWrite,
  showHistory,
} from './document-commands.ts';
import { isFolder } from './document-folder.ts';
import { readEffective } from './effective-document.ts';
import { editFields, parseAssignments, parseRemovals } from './field-commands.ts';
import { exportFolder, type ExportFlags } from './export-folder.ts';
import { findUnconfigured } from './find-unconfigured.ts';
import { merge, type MergeFlags } from './merge-command.ts';
import { refill, type RefillFlags } from './refill-command.ts';
import { waitForConsumers } from './wait-for-consumers.ts';

interface Flags extends ConfigSyncFlags, WriteFlags, ApplyFlags, ExportFlags, MergeFlags, RefillFlags {
  readonly value?: string;
  readonly effective?: boolean;
  readonly wait?: boolean;
  /** False with `--no-diff`. */
  readonly diff?: boolean;
  readonly json?: boolean;
  /** Milliseconds. */
  readonly timeout: number;
}

type Print = CommandContext['print'];
/** `args` starts with the required argument. A handler that returns an outcome supports `--wait`. */
type Handler = (
  api: ConfigApi,
  args: readonly [string, ...(string | undefined)[]],
  flags: Flags,
) => Promise<Outcome | void>;
type AddCommand = (usage: string, description: string, handler: Handler) => Command;

const WAIT_TIMEOUT_MS = 30_000;
const NO_DIFF = ['--no-diff', 'omit the changed fields from the text output'] as const;

export function addConfigCommands(program: Command, context: CommandContext): void {
  const { print } = context;
  const config = program.command('config').description('read, change and roll back configuration documents');
  const add: AddCommand = (usage, description, handler) => {
    const command = config
      .command(usage)
      .description(description)
      .option('--config-sync <address>', 'host:port of config-sync; default: as reported by the broker');
    return command.action(async () => {
      const flags = command.optsWithGlobals<Flags>();
      const api = await ConfigApi.connect(flags);
      const args = command.processedArgs.flat() as [string];
      if (/<family\/key>|<target>/.test(usage)) args[0] = await resolveRuleName(args[0], flags);
      const outcome = await handler(api, args, flags);
      if (outcome) await finish(api, () => findBroker(command, context), outcome, flags, print);
    });
  };
  addDocumentCommands(add, context);
  addFolderCommands(add, print);
  addRecoveryCommands(add);
  add('status', 'show the mode, drift, and the state of each consumer', async (api) => {
    const [status, consumers] = await Promise.all([api.status(), api.consumers()]);
    print({ ...status, consumers }, formatStatus(status, consumers));
  });
  add('mode', 'show or switch the source that readers prefer', async (api, args, { force = false }) => {
    const mode = args.at(0);
    const response = await api.mode(mode === undefined ? undefined : { mode, force });
    print(response, asLines([response.mode]));
  })
    .addArgument(new Argument('[mode]').choices(['dual', 'redis-first']))
    .option('--force', 'switch to redis-first despite a recent mismatch');
}

/** With only --config-sync, the brokers of a folder or of the default ports may be another system. */
function findBroker(command: Command, context: CommandContext): BrokerApi | undefined {
  const isGiven = (option: string): boolean =>
    ['cli', 'env'].includes(command.getOptionValueSourceWithGlobals(option) ?? '');
  return isGiven('broker') || !isGiven('configSync') ? context.api() : undefined;
}

function addDocumentCommands(add: AddCommand, context: CommandContext): void {
  const { print } = context;
  const addWrite: AddCommand = (...declaration) =>
    withWriteOptions(add(...declaration))
      .option('--if-version <version>', 'fail unless the document has this version; 0-0 means absent')
      .option(...NO_DIFF);
  const get: Command = add(
    'get <family/key>',
    'print the value of a document',
    async (api, [name], flags) => {
      const id = parseId(name);
      if (flags.effective !== true) return printDocument(await readStored(api, id), print);
      printDocument(await readEffective(api, id, findBroker(get, context)), print);
    },
  ).option('--effective', 'include the defaults of omitted fields, also if no document is stored');
  add('list [family]', 'list the documents of a family, or of all families except access', (api, args) =>
    listDocuments(api, args.at(0), print),
  );
  addWrite(
    'set <family/key> <field=value...>',
    'change fields of a document, and keep the others; a value is text, a number, a duration, JSON or YAML',
    (api, [id, ...words], flags) => editFields(api, parseId(id), parseAssignments(words as string[]), flags),
  );
  addWrite(
    'unset <family/key> <fields...>',
    'remove fields of a document, so that their defaults apply',
    (api, [id, ...names], flags) => editFields(api, parseId(id), parseRemovals(names as string[]), flags),
  );
  addWrite(
    'put <family/key> [file]',
    'create or replace a whole document from a JSON or YAML file; "-" is standard input',
    async (api, [name, file], flags) => {
      const id = parseId(name);
      const value = await readValue(file, flags.value);
      return runWrite(api, id, flags, () => api.put({ ...id, value }, flags));
    },
  ).option('--value <text>', 'the value as JSON or YAML, instead of a file');
  addWrite('delete <family/key>', 'delete a document', (api, [name], flags) => {
    const id = parseId(name);
    return runWrite(api, id, flags, () => api.delete(id, flags));
  });
  add('history <family/key>', 'list the versions of a document, newest first', (api, [id]) =>
    showHistory(api, parseId(id), print),
  );
  addWrite(
    'rollback <family/key> [version]',
    'write an earlier version as a new version; default: undo the last change',
    (api, [name, version], flags) => {
      const id = parseId(name);
      return runWrite(api, id, flags, () => rollBack(api, id, version, flags));
    },
  );
}

function addFolderCommands(add: AddCommand, print: Print): void {
  add(
    'diff <target> [from] [to]',
    'compare a folder with the stored documents, or two versions of family/key; default: its last change',
    async (api, [target, ...versions], flags) => {
      const isDocument = !isFolder(target) && isFamily(target.split('/')[0] ?? '');
      if (isDocument) return diffVersions(api, parseId(target), versions, print);
      if (versions[0] !== undefined)
        throw new Failure(`"${target}" is not family/key, so it has no versions to compare`, EXIT.usage);
      return applyFolder(api, target, { ...flags, dryRun: true, force: true }, print);
    },
  ).option('--prune', 'also show the documents that apply --prune would delete');
  add('export <folder>', 'write every document to FAMILY/KEY.json in a folder', (api, [folder], flags) =>
    exportFolder(api, folder, flags, print),
  )
    .option('--access', 'include the access rules, which hold token hashes')
    .option('--dry-run', 'list the changes to the folder, but write nothing')
    .option('--force', 'delete conflicting document files, and export despite unreadable documents');
  withWriteOptions(
    add(
      'apply <folder>',
      'validate the documents of a folder and store the changes',
      (api, [folder], flags) => applyFolder(api, folder, flags, print),
    ),
  )
    .option('--prune', 'delete documents without a file, in the families that have a folder')
    .option('--force', 'let --prune delete more than 30% of a family')
    .option(...NO_DIFF);
}

function addRecoveryCommands(add: AddCommand): void {
  const addRecovery: AddCommand = (...declaration) =>
    withWriteOptions(add(...declaration))
      .addOption(new Option('--include <family...>', 'also write these families').choices(SENSITIVE_FAMILIES))
      .option('--yes', 'do not ask for confirmation');
  addRecovery(
    'refill',
    'restore the documents of a lost Consul from the Redis copy and from the processes',
    (api, _args, flags) => refill(api, flags),
  )
    .addOption(gatewayOption())
    .option('--from <path>', 'also read the data folder of a process; repeatable', appendTo)
    .option('--include-stale', 'also write the documents that were probably deleted');
  addRecovery(
    'merge',
    "compare config-sync's former embedded store with Consul, and copy the missing documents",
    (api, _args, flags) => merge(api, flags),
  )
    .option('--overwrite <family/key>', "replace Consul's version of this document; repeatable", appendTo)
    .addOption(
      new Option('--dismiss', 'end the warning, and copy nothing').conflicts([
        'dryRun',
        'include',
        'overwrite',
      ]),
    );
}

function withWriteOptions(command: Command): Command {
  return command
    .option('--dry-run', 'validate and show the changes, but write nothing')
    .option('--reason <text>', 'the reason to record in the history')
    .option('--wait', 'wait until every live broker and gateway has applied the configuration')
    .addOption(
      new Option('--timeout <duration>', 'the limit of --wait')
        .default(WAIT_TIMEOUT_MS, '30s')
        .argParser(parseTimeout),
    );
}

function parseTimeout(text: string): number {
  const timeoutMs = parseDuration(text);
  if (timeoutMs === undefined) throw new InvalidArgumentError('Expected a duration such as 30s or 2m.');
  return timeoutMs;
}

/** Prints the outcome. As text it precedes the wait; `--json` prints one object at the end. */
async function finish(
  api: ConfigApi,
  getBroker: () => BrokerApi | undefined,
  outcome: Outcome,
  flags: Flags,
  print: Print,
): Promise<void> {
  const { response, summary = outcome.lines } = outcome;
  const lines = (flags.diff ?? true) ? outcome.lines : summary;
  if (flags.wait !== true || flags.dryRun === true) return print(response, asLines(lines));
  if (flags.json !== true) print(response, asLines(lines));
  const broker = getBroker();
  const sources = {
    consumers: () => api.consumers(),
    unconfigured: async () => (broker === undefined ? [] : findUnconfigured(broker)),
  };
  const { consumers, lines: verdict, failure } = await waitForConsumers(sources, flags.timeout, systemClock);
  print({ ...response, consumers }, asLines(verdict));
  if (failure !== undefined) throw failure;
}
