/** Finds the system of `ringwatch start` from its data folder, and makes it the default of a command. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isProcessAlive } from '@ringwatch/kernel/system';
import {
  findDistrust,
  hasCluster,
  readRunningRecord,
  readSettings,
  type RunningRecord,
} from '@ringwatch/launcher';
import { EXIT, Failure } from '@ringwatch/operator-client';
import type { Command, Option } from 'commander';

/** The options that name a server. A command uses the last one that it has and that has a value. */
const ADDRESS_OPTIONS = ['broker', 'gateway', 'configSync'];
const ACCESS_VARIABLE = 'RINGWATCH_CLI_ACCESS';

/** Returns `--data`, or else the nearest data folder or `.ringwatch`, from `cwd` upwards. */
export function findDataFolder(given: string | undefined, cwd = process.cwd()): string | undefined {
  if (given !== undefined) return resolve(cwd, given);
  for (let folder = cwd; ; folder = dirname(folder)) {
    const own = join(folder, '.ringwatch');
    const isInside = hasCluster(folder) && existsSync(join(folder, 'agent'));
    if (isFolder(own) && !isOfSeparateProcesses(own)) return own;
    if (isInside && !isOfSeparateProcesses(folder)) return folder;
    if (dirname(folder) === folder) return undefined;
  }
}

/**
 * A process that is started by itself uses a subfolder, and records no address. The launcher also writes
 * files. The folder of a stopped broker counts as a data folder, because its ports may have another owner.
 */
function isOfSeparateProcesses(folder: string): boolean {
  try {
    const entries = readdirSync(folder, { withFileTypes: true });
    if (entries.length === 0 || entries.some((entry) => entry.isFile())) return false;
    const broker = join(folder, 'broker');
    return !existsSync(broker) || isProcessAlive(readFileSync(join(broker, 'lock'), 'utf8'));
  } catch {
    return false;
  }
}

/** @throws {Failure} unless a system of this user runs on the folder. */
export function requireRunningSystem(data: string | undefined): RunningRecord {
  if (data === undefined)
    throw new Failure('cannot find a data folder here; name it with --data DIR', EXIT.unavailable);
  const distrust = findDistrust(data);
  if (distrust !== undefined) throw new Failure(`cannot use the data folder: ${distrust}`, EXIT.unavailable);
  const record = readRunningRecord(data);
  if (record !== undefined) return record;
  throw new Failure(`no system is running on ${data}; run "ringwatch start" for it`, EXIT.unavailable);
}

/**
 * Sets the addresses and the credentials that the user has not given. A data folder always replaces the
 * default ports: if no system runs on it, a command that needs one fails.
 * @throws {Failure} if `--data` cannot be used.
 */
export function useLocalSystem(program: Command, command: Command, cwd = process.cwd()): void {
  const { data: given } = program.opts<{ readonly data?: string }>();
  // With `--server-files`, `--data` names the source of a backup, or the fresh folder of a restore.
  const { serverFiles = false } = command.opts<{ readonly serverFiles?: boolean }>();
  if (serverFiles && command.name() === 'restore') return;
  const address = listGivenOptions(command).find(isAddressOption);
  if (address !== undefined && given !== undefined && !serverFiles) {
    const source = address.envVar === undefined ? address.long : `${address.long} (${address.envVar})`;
    throw new Failure(`--data chooses the addresses and the credentials; omit ${source}`, EXIT.usage);
  }
  const data = findDataFolder(given, cwd);
  if (data === undefined || program.getOptionValueSource('broker') !== 'default') return;
  let record: RunningRecord;
  try {
    record = requireRunningSystem(data);
  } catch (error) {
    if (given !== undefined) throw error;
    const detail = `${(error as Error).message}, or name another system with --broker`;
    program.setOptionValueWithSource('broker', new Failure(detail, EXIT.unavailable), 'config');
    return;
  }
  // The folder's token must not go to another server.
  const addresses = { ...record, credentials: undefined, accessFile: undefined };
  applyRecord(address === undefined ? record : addresses, command);
  program.setOptionValue('data', data);
  applySavedRedis(data, command);
}

/** Names the system that the command acts on. Call it after {@link useLocalSystem}. */
export function describeSystem(command: Command): string | undefined {
  const flags = command.optsWithGlobals<Record<string, unknown>>();
  const name = ADDRESS_OPTIONS.findLast((one) => flags[one] !== undefined) as string;
  if (flags[name] instanceof Failure) return undefined;
  const [first = ''] = String(flags[name]).split(',');
  const address = first.replace(/[^/]*@/, '');
  const option = listGivenOptions(command).find((one) => one.attributeName() === name);
  const source = command.getOptionValueSourceWithGlobals(name);
  if (option !== undefined) return `${address}, from ${source === 'env' ? option.envVar : option.long}`;
  return source === 'default' ? `${address}, the default address` : `${address}, on ${String(flags['data'])}`;
}

function applyRecord(record: RunningRecord, command: Command): void {
  const { brokers, gateway, configSync, credentials, accessFile } = record;
  const values: Record<string, unknown> = { broker: brokers.join(','), gateway, configSync, ...credentials };
  // `access init` and a file access.json belong to processes that the user starts.
  const usesOwnRules = command.name() === 'init' || existsSync('access.json');
  for (const owner of listLineage(command)) {
    for (const option of owner.options) {
      const name = option.attributeName();
      const isAccessFile = option.envVar === ACCESS_VARIABLE && !usesOwnRules;
      const value = isAccessFile ? accessFile : values[name];
      if (value === undefined || isGiven(owner, option)) continue;
      owner.setOptionValueWithSource(name, name === 'gateway' ? parse(option, gateway) : value, 'config');
    }
  }
}

/** The commands that inspect Redis need its URL, which may have a password. */
function applySavedRedis(data: string, command: Command): void {
  const option = command.options.find(({ envVar }) => envVar === 'RINGWATCH_REDIS_URL');
  if (option === undefined || isGiven(command, option)) return;
  const { redis } = readSettings(data, (name) => name === 'redis');
  command.setOptionValueWithSource(option.attributeName(), redis, 'config');
}

/** A subcommand also uses the options of its parents, as `alerts test` uses `--gateway` of `alerts`. */
function listLineage(command: Command): Command[] {
  return command.parent === null ? [command] : [...listLineage(command.parent), command];
}

/** A repeatable option holds a list. */
function parse(option: Option, value: string): unknown {
  return option.parseArg?.(value, undefined) ?? value;
}

function isGiven(owner: Command, option: Option): boolean {
  return ['cli', 'env'].includes(owner.getOptionValueSource(option.attributeName()) ?? '');
}

function listGivenOptions(command: Command): Option[] {
  return listLineage(command).flatMap((owner) => owner.options.filter((option) => isGiven(owner, option)));
}

/** The access rules may be at a URL. */
function isAddressOption(option: Option): boolean {
  return ADDRESS_OPTIONS.includes(option.attributeName()) || option.envVar === ACCESS_VARIABLE;
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}
