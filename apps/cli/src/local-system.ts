/** Finds the system of `ringwatch start` from its data folder, and makes it the default of a command. */
import { existsSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import {
  findDistrust,
  hasCluster,
  readRunningRecord,
  readSettings,
  type RunningRecord,
} from '@ringwatch/launcher';
import { EXIT, Failure } from '@ringwatch/operator-client';
import type { Command, Option } from 'commander';

/** The options that name a server or a credential. */
const CONNECTION_OPTIONS = ['broker', 'gateway', 'configSync', 'certificates', 'tokenFile'];
const ACCESS_VARIABLE = 'RINGWATCH_CLI_ACCESS';

/** Returns `--data`, or else the nearest data folder or `.ringwatch`, from `cwd` upwards. */
export function findDataFolder(given: string | undefined, cwd = process.cwd()): string | undefined {
  if (given !== undefined) return resolve(cwd, given);
  for (let folder = cwd; ; folder = dirname(folder)) {
    const own = join(folder, '.ringwatch');
    if (isFolder(own)) return own;
    if (hasCluster(folder) && existsSync(join(folder, 'agent'))) return folder;
    if (dirname(folder) === folder) return undefined;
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
 * Changes nothing if the user has given an address or a credential.
 * @returns why a folder was not used, for the error of a command that then reaches no system.
 * @throws {Failure} if `--data` cannot be used.
 */
export function useLocalSystem(program: Command, command: Command): string | undefined {
  const { data: given } = program.opts<{ readonly data?: string }>();
  const named = listLineage(command).flatMap((owner) => owner.options.filter((one) => isGiven(owner, one)));
  const connection = named.find(isConnectionOption);
  // With `--server-files`, `--data` names the source of a backup, or the fresh folder of a restore.
  const { serverFiles = false } = command.opts<{ readonly serverFiles?: boolean }>();
  if (serverFiles && command.name() === 'restore') return undefined;
  if (connection !== undefined && (given === undefined || serverFiles)) return undefined;
  // The folder's token must not go to another server.
  if (connection !== undefined) {
    const source =
      connection.envVar === undefined ? connection.long : `${connection.long} (${connection.envVar})`;
    throw new Failure(`--data chooses the addresses and the credentials; omit ${source}`, EXIT.usage);
  }
  const data = findDataFolder(given);
  try {
    applyRecord(requireRunningSystem(data), command);
    program.setOptionValue('data', data);
    applySavedRedis(data as string, command);
    return undefined;
  } catch (error) {
    if (given !== undefined) throw error;
    return data === undefined ? undefined : (error as Error).message;
  }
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
      if (value === undefined) continue;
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

function isConnectionOption(option: Option): boolean {
  return CONNECTION_OPTIONS.includes(option.attributeName()) || option.envVar === ACCESS_VARIABLE;
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}
